import { scramble } from "../../base/rendezvous.ts";
import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import type { Playing } from "../../protocol/signaling/announce.ts";
import type { Segment } from "./segment-predictor.ts";
import { TrackNames } from "./tracks.ts";

/**
 * The main track gives way to a smaller one, as after an ABR downswitch, once it was absent for this many requests and
 * this long. Audio runs ahead while a video segment waits for peers.
 */
const RECENT_REQUESTS = 3;
const RECENT_MS = 10 * second;
/** The two numbers of a low-latency part, `12.3` or `12.part3`. */
const PART_NUMBERS = /(\d+)\.(?:part)?(\d+)(?=\.\w+$)/;

/**
 * Names the track that a player takes most bytes from, and its position there, so that the tracker can list peers that
 * play the same. Like prefetching, it goes by the requested paths, and so works with any player.
 */
export class PlayedTrack {
  readonly #geometry: Geometry;
  readonly #tracks = new TrackNames();
  #main:
    | { readonly name: string; readonly bytes: number; readonly request: number; readonly at: number }
    | undefined;
  #requests = 0;

  constructor(geometry: Geometry) {
    this.#geometry = geometry;
  }

  /** Undefined for a segment of another track, such as audio, and while its track has no name. */
  requested(segment: Segment, now: number): Playing | undefined {
    const request = ++this.#requests;
    const place = this.#placeOf(segment);
    if (!place) return undefined;
    const { name } = place;
    const bytes = segment.end - segment.start;
    const main = this.#main;
    const isRecent = main && (request < main.request + RECENT_REQUESTS || now < main.at + RECENT_MS);
    if (isRecent && main.name !== name && bytes <= main.bytes) return undefined;
    this.#main = { name, bytes, request, at: now };
    return this.#geometry.isBroadcast ? { track: hashOf(name) } : playingOf(place);
  }

  #placeOf({ resource, start, end }: Segment): TrackPlace | undefined {
    const { path, sizeBytes } = this.#geometry.resource(resource);
    if (end - start < sizeBytes && !this.#geometry.live) return { name: path, position: start };
    return placeInTrack(path, this.#tracks);
  }
}

interface TrackPlace {
  readonly name: string;
  readonly position: number;
}

/** Adds a segment's path to those that `tracks` has seen. Undefined while its track has no name. */
export function placeInTrack(path: string, tracks: TrackNames): TrackPlace | undefined {
  const url = `///${path.replace(PART_NUMBERS, (_, whole: string, part: string) => whole + part.padStart(3, "0"))}`;
  tracks.played(url);
  const name = tracks.nameOf(url);
  if (name === undefined) return undefined;
  return { name, position: Number.parseInt(url.slice(name.indexOf("*")), 10) };
}

export function playingOf({ name, position }: TrackPlace): Playing {
  return { track: hashOf(name), ...(Number.isSafeInteger(position) && { segment: position }) };
}

function hashOf(name: string): number {
  let hash = 0;
  for (let at = 0; at < name.length; at++) hash = scramble(hash + name.charCodeAt(at));
  return hash;
}
