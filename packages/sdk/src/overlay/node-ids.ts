import type { Place } from "./ports.ts";

/** Distances go by a place's first 48 bits, which a number holds exactly. */
const DIGITS = 12;
const CIRCLE = 16 ** DIGITS;

/** Where a place or a key lies on the ring, in [0, 1). */
export function pointOf(place: Place): number {
  return Number.parseInt(place.slice(0, DIGITS), 16) / CIRCLE;
}

export function placeAt(point: number): Place {
  return Math.floor((point - Math.floor(point)) * CIRCLE)
    .toString(16)
    .padStart(DIGITS, "0")
    .padEnd(32, "0") as Place;
}

export function clockwise(from: number, to: number): number {
  return to >= from ? to - from : to - from + 1;
}

/** The shorter way round. */
export function distance(one: number, other: number): number {
  const apart = Math.abs(one - other);
  return Math.min(apart, 1 - apart);
}

export interface Spot {
  readonly place: Place;
  readonly point: number;
}

export function spotOf(place: Place): Spot {
  return { place, point: pointOf(place) };
}

/** The nearest `count` on either side of a point. */
export function around<One extends Spot>(point: number, spots: Iterable<One>, count: number): One[] {
  const sorted = [...spots].sort((a, b) => clockwise(point, a.point) - clockwise(point, b.point));
  sorted.splice(count, Math.max(0, sorted.length - 2 * count));
  return sorted;
}
