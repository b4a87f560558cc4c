import { second } from "#sdk/base/time.ts";
import { MAX_WATCHED_TITLES } from "#sdk/client/media/watch-list.ts";
import { WANTED_SOURCES } from "#sdk/engine/handlers/sources.ts";
import { renditionOf } from "../audience/offload-bound.ts";
import type { Viewer } from "../audience/viewers.ts";
import { HOST_DEFAULTS } from "../host-options.ts";
import { areCompatible } from "../nat.ts";
import { bufferTargetMs } from "../video/player.ts";
import type { SegmentName } from "../video/playlist.ts";
import { SegmentStore } from "./segment-store.ts";
import type { Title } from "./title.ts";
import type { CataloguePlan, TitleVisit } from "./world.ts";

/** hls.js's `maxBufferLength` and `maxBufferSize`. */
export const BUFFER = { maxBufferMs: 30 * second, maxBufferBytes: 60_000_000 };

/** What an earlier page has loaded. */
export interface Viewed {
  readonly title: Title;
  readonly loaded: readonly SegmentName[];
}

/** An earlier title that a page offers. `last`: the last stored segment of its track. */
export interface Watched extends Viewed {
  readonly last: SegmentName;
}

/** What a viewer has done before it enters the simulation. */
export interface Past {
  readonly loaded: readonly SegmentName[];
  readonly store: SegmentStore;
  /** Both are empty without the option. */
  readonly viewed: readonly Viewed[];
  readonly watched: readonly Watched[];
  /** It has met a peer that has or wants the title that it plays. */
  readonly hasMetPeer: boolean;
  /** A viewer of one of its watched titles has been online. */
  readonly wasAsked: boolean;
}

interface Load {
  readonly at: number;
  readonly segment: SegmentName;
}

type Stay = Pick<TitleVisit, "viewer" | "title" | "joinsAt" | "leavesAt">;

/** Replays visits segment by segment and without a network. Each viewer plays the best rendition that its screen and downlink allow. */
export class Pasts {
  readonly #plan: CataloguePlan;
  /** The titles that each visit offers when it begins. */
  readonly #offers = new Map<TitleVisit, readonly Title[]>();

  constructor(plan: CataloguePlan) {
    this.#plan = plan;
  }

  of(visit: TitleVisit, until: number): Past {
    const { title, viewer, joinsAt } = visit;
    const before = this.#before(visit);
    if (joinsAt >= until) return { ...before, loaded: [], hasMetPeer: false, wasAsked: false };
    const online = this.#plan.visits.filter(
      (other) => other !== visit && other.joinsAt < until && other.leavesAt > joinsAt,
    );
    const others = online.filter((other) => other.title === title);
    const loads = loadsOf(visit, until);
    const reads = others.flatMap((other) => {
      const from = readsFrom(other, visit, others);
      return from < Math.min(until, other.leavesAt)
        ? loadsOf(other, until).filter(({ at }) => at >= from)
        : [];
    });
    const own = new Set(loads);
    for (const load of [...loads, ...reads].sort((a, b) => a.at - b.at))
      before.store[own.has(load) ? "add" : "read"](title.fileOf(load.segment));
    return {
      ...before,
      loaded: loads.map(({ segment }) => segment),
      // The signaling server lists only viewers who upload.
      hasMetPeer:
        others.some((other) => other.viewer.shares || viewer.shares) ||
        online.some((other) => this.#offersTo(other, visit)),
      wasAsked: online.some((other) => this.#offersTo(visit, other)),
    };
  }

  #offersTo(seeder: TitleVisit, reader: TitleVisit): boolean {
    if (!seeder.earlier.some(({ title }) => title === reader.title) || !playAlike(seeder, reader))
      return false;
    const titles = this.#offers.get(seeder) ?? this.#before(seeder).watched.map(({ title }) => title);
    this.#offers.set(seeder, titles);
    return titles.includes(reader.title);
  }

  /** Without the option, earlier titles are only the first to be evicted, and change nothing. */
  #before({ viewer, earlier }: TitleVisit): Pick<Past, "store" | "viewed" | "watched"> {
    const store = new SegmentStore(this.#plan.quotaBytes);
    const latest = new Map<Title, Viewed>();
    for (const { title, watchedMs } of this.#plan.seedsWatched ? earlier : []) {
      const stay = { viewer, title, joinsAt: 0, leavesAt: watchedMs };
      const loaded = loadsOf(stay, watchedMs).map(({ segment }) => segment);
      for (const segment of loaded) store.add(title.fileOf(segment));
      store.closePage();
      const known = latest.get(title);
      latest.delete(title);
      latest.set(title, known && known.loaded.length > loaded.length ? known : { title, loaded });
    }
    const viewed = [...latest.values()];
    const watched = viewed.flatMap(({ title, loaded }) => {
      // It takes two segments to name a track.
      const last = loaded
        .slice(2)
        .filter((segment) => store.has(title.fileOf(segment)))
        .at(-1);
      return last && viewer.shares ? { title, loaded, last } : [];
    });
    return {
      store,
      viewed,
      watched: watched.sort((a, b) => b.loaded.length - a.loaded.length).slice(0, MAX_WATCHED_TITLES),
    };
  }
}

/** A player starts in the lowest rendition, and fills its buffer at the rate of its downlink. */
function loadsOf({ viewer, title, joinsAt, leavesAt }: Stay, until: number): Load[] {
  const { ladder, segments } = title.recording;
  const rendition = renditionOf(viewer, ladder);
  const rate = ladder.bytesPerSecond[rendition] as number;
  const { downBytesPerSecond } = viewer.host.link ?? HOST_DEFAULTS.link;
  const loads: Load[] = [];
  for (let index = 0; index < segments; index++) {
    const mediaMs = index * ladder.segmentMs;
    const at =
      joinsAt + Math.max(mediaMs - bufferTargetMs(BUFFER, rate), (mediaMs * rate) / downBytesPerSecond);
    if (at >= Math.min(until, leavesAt)) break;
    loads.push({ at, segment: { rendition: index === 0 ? 0 : rendition, index } });
  }
  return loads;
}

function playAlike(one: Stay, other: Stay): boolean {
  const { ladder } = one.title.recording;
  return renditionOf(one.viewer, ladder) === renditionOf(other.viewer, ladder);
}

/** From when a later viewer downloads from a source. It prefers the sources nearest to it. */
function readsFrom(reader: Stay, source: Stay, others: readonly Stay[]): number {
  const natOf = ({ host }: Viewer) => host.nat ?? HOST_DEFAULTS.nat;
  const canServe = (other: Stay): boolean =>
    other.joinsAt < reader.joinsAt &&
    other.viewer.shares &&
    areCompatible(natOf(other.viewer), natOf(reader.viewer)) &&
    playAlike(other, reader);
  if (!canServe(source)) return Number.POSITIVE_INFINITY;
  const nearer = others.filter((other) => other.joinsAt > source.joinsAt && canServe(other));
  return nearer.map(({ leavesAt }) => leavesAt).sort((a, b) => b - a)[WANTED_SOURCES - 1] ?? reader.joinsAt;
}
