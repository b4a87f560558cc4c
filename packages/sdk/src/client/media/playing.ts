import { second } from "../../base/time.ts";
import type { Geometry } from "../../content/geometry.ts";
import { TrackNames } from "../../content/track-names.ts";
import { nameHash } from "../../protocol/knowledge.ts";
import type { Playing } from "../../protocol/signaling/announce.ts";
import type { Segment } from "./segment-predictor.ts";

/**
 * The main track gives way to a smaller one, as after an ABR downswitch, once it was absent for this many requests and
 * this long. Audio runs ahead while a video segment waits for peers.
 */
const RECENT_REQUESTS = 3;
const RECENT_MS = 10 * second;
/** Makes a URL of a manifest's path. It is part of the names whose hashes the tracker compares. */
const ROOT = "///";
/** Positions for each segment of a track with LL-HLS parts. */
const MAX_PARTS = 1000;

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
    const { resource, start, end, partMs } = segment;
    const { path, sizeBytes } = this.#geometry.resource(resource);
    const isRange = end - start < sizeBytes && !this.#geometry.live;
    const place = isRange ? { name: path, position: start } : this.#placeOf(path, partMs !== undefined);
    return this.#advance(place, end - start, now);
  }

  /** The same for a segment that the player has loaded without hashes. */
  loaded(path: string, bytes: number, now: number): Playing | undefined {
    return this.#advance(this.#placeOf(path, false), bytes, now);
  }

  #advance(place: TrackPlace | undefined, bytes: number, now: number): Playing | undefined {
    const request = ++this.#requests;
    if (!place) return undefined;
    const { name } = place;
    const main = this.#main;
    const isRecent = main && (request < main.request + RECENT_REQUESTS || now < main.at + RECENT_MS);
    if (isRecent && main.name !== name && bytes <= main.bytes) return undefined;
    this.#main = { name, bytes, request, at: now };
    return this.#geometry.isBroadcast ? { track: nameHash(name) } : playingOf(place);
  }

  #placeOf(path: string, isPart: boolean): TrackPlace | undefined {
    const url = ROOT + path;
    const name = this.#tracks.played(url, { isPart });
    return name === undefined ? undefined : { name, position: positionIn(name, url, isPart) };
  }
}

interface TrackPlace {
  readonly name: string;
  readonly position: number;
}

/** What a viewer of this segment announces, if its track has this name. */
export function playingAt(name: string, url: string): Playing {
  return playingOf({ name: ROOT + name, position: positionIn(name, url, false) });
}

function positionIn(name: string, url: string, isPart: boolean): number {
  const [first, part] = url.slice(name.indexOf("*")).match(/\d+/g)?.map(Number) ?? [];
  const hasParts = isPart && name.indexOf("*") < name.lastIndexOf("*");
  return hasParts ? Number(first) * MAX_PARTS + Number(part) : Number(first);
}

function playingOf({ name, position }: TrackPlace): Playing {
  return { track: nameHash(name), ...(Number.isSafeInteger(position) && { segment: position }) };
}
