import type { NodeId } from "./ports.ts";

/** Distances use a node id's first 48 bits, which a number holds exactly. */
const DIGITS = 12;
const CIRCLE = 16 ** DIGITS;

/** Where a node id or a key lies on the ring, in [0, 1). */
export function pointOf(nodeId: NodeId): number {
  return Number.parseInt(nodeId.slice(0, DIGITS), 16) / CIRCLE;
}

export function nodeIdAt(point: number): NodeId {
  return Math.floor((point - Math.floor(point)) * CIRCLE)
    .toString(16)
    .padStart(DIGITS, "0")
    .padEnd(32, "0") as NodeId;
}

export function clockwise(from: number, to: number): number {
  return to >= from ? to - from : to - from + 1;
}

/** The shorter way round. */
export function distance(one: number, other: number): number {
  const apart = Math.abs(one - other);
  return Math.min(apart, 1 - apart);
}

export interface RingPosition {
  readonly nodeId: NodeId;
  readonly point: number;
}

export function positionOf(nodeId: NodeId): RingPosition {
  return { nodeId, point: pointOf(nodeId) };
}

/** The nearest `count` on either side of a point. */
export function around<One extends RingPosition>(
  point: number,
  positions: Iterable<One>,
  count: number,
): One[] {
  const sorted = [...positions].sort((a, b) => clockwise(point, a.point) - clockwise(point, b.point));
  sorted.splice(count, Math.max(0, sorted.length - 2 * count));
  return sorted;
}
