import { MAX_SEGMENTS } from "#sdk/client/media/segment-predictor.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { CAUSES } from "../audience/origin-bytes.ts";
import { UplinkLoads } from "../audience/uplink-loads.ts";
import { canConnect } from "../nat.ts";
import type { SimHost } from "../sim-host.ts";
import type { SimPlayer } from "../video/player.ts";
import type { SegmentName } from "../video/playlist.ts";
import type { World } from "../world.ts";
import type { Past } from "./past.ts";
import type { Title } from "./title.ts";
import type { TitleVisit } from "./world.ts";

/** Why no peer could have sent a segment. The first cause that applies counts. */
export const UNAVOIDABLE = {
  alone: "nobody else has played the title",
  notPlayed: "no other viewer has got that far",
  otherRendition: "others have played it only in other renditions",
  unreachable: "those who have played it do not upload, or cannot be reached",
} as const;

/** Why the origin sent bytes of a segment that a reachable, uploading viewer has played. */
export const AVOIDABLE = {
  notKept: "those viewers have evicted it, or do not offer its title",
  firstSegments: "a viewer's first segments, before its engine runs",
  notConnected: "no connected peer has it",
  noHashes: CAUSES.noHashes,
  fullUplinks: "the uplinks of the peers that have it are full",
  missedDeadline: CAUSES.missedDeadline,
} as const;

export const TITLE_CAUSES = { ...UNAVOIDABLE, ...AVOIDABLE } as const;
export type TitleCause = keyof typeof TITLE_CAUSES;

interface ViewerParts {
  readonly host: SimHost;
  readonly visit: TitleVisit;
  readonly past: Past;
  readonly player: () => SimPlayer;
}

/** A viewer who plays a title, or has played it on an earlier page. */
interface Holder extends ViewerParts {
  readonly played: Set<Resource>;
  /** The last segment that it has requested. */
  index: number;
  readonly offersTitle: boolean;
  request?: {
    readonly file: Resource;
    /** The reachable, uploading viewers who have played it, or why there are none. */
    readonly holders: readonly Holder[] | keyof typeof UNAVOIDABLE;
  };
}

interface Viewer extends Holder {
  /** Who was there at each of its last requests. */
  readonly present: Holder[][];
}

/** Counts the bytes of each title that peers could have sent, and attributes each byte that leaves the origin. It only observes. */
export class TitleBytes {
  readonly byCause = Object.fromEntries(Object.keys(TITLE_CAUSES).map((cause) => [cause, 0])) as Record<
    TitleCause,
    number
  >;
  readonly byTitle = new Map<Title, number>();
  /**
   * Of the loaded segments that a reachable, uploading viewer had requested before, in the same rendition. That viewer was online
   * at the request, or while the segment could be prefetched. Bandwidth, storage and deadlines play no part.
   */
  boundBytes = 0;
  readonly #world: World;
  readonly #uplinks: UplinkLoads;
  readonly #viewers = new Map<SimHost, Viewer>();
  readonly #holders = new Map<Title, Holder[]>();

  constructor(world: World) {
    this.#world = world;
    this.#uplinks = new UplinkLoads(world);
    world.origin.onSent = (host, _, bytes) => {
      const viewer = this.#viewers.get(host) as Viewer;
      const { title } = viewer.visit;
      this.byCause[this.#causeOf(viewer)] += bytes;
      this.byTitle.set(title, (this.byTitle.get(title) ?? 0) + bytes);
    };
  }

  /** Returns what the viewer's player has to call. */
  add(parts: ViewerParts): Record<"requested" | "loaded", (segment: SegmentName) => void> {
    const { host, visit, past } = parts;
    const holderOf = (title: Title, loaded: readonly SegmentName[]): Holder => ({
      ...parts,
      played: new Set(loaded.map((segment) => title.fileOf(segment))),
      index: loaded.length - 1,
      offersTitle: title === visit.title || past.watched.some((one) => one.title === title),
    });
    const viewer: Viewer = { ...holderOf(visit.title, past.loaded), present: [] };
    this.#viewers.set(host, viewer);
    this.#addHolder(visit.title, viewer);
    for (const { title, loaded } of past.viewed) this.#addHolder(title, holderOf(title, loaded));
    return {
      requested: (segment) => this.#requested(viewer, segment),
      loaded: (segment) => {
        if (Array.isArray(viewer.request?.holders)) this.boundBytes += visit.title.fileOf(segment).sizeBytes;
      },
    };
  }

  #addHolder(title: Title, holder: Holder): void {
    this.#holders.set(title, [...(this.#holders.get(title) ?? []), holder]);
  }

  #requested(viewer: Viewer, segment: SegmentName): void {
    const { title } = viewer.visit;
    const file = title.fileOf(segment);
    // The player has abandoned that rendition.
    if (viewer.request && viewer.index === segment.index) viewer.played.delete(viewer.request.file);
    viewer.present.push(
      this.#holders.get(title)?.filter((other) => other !== viewer && !other.host.hasLeft) ?? [],
    );
    if (viewer.present.length > 1 + MAX_SEGMENTS) viewer.present.shift();
    viewer.request = { file, holders: this.#holdersOf(viewer, segment) };
    viewer.played.add(file);
    viewer.index = segment.index;
  }

  #holdersOf({ host, visit, present }: Viewer, segment: SegmentName): Holder[] | keyof typeof UNAVOIDABLE {
    const others = [...new Set(present.flat())];
    if (others.length === 0) return "alone";
    if (others.every(({ index }) => index < segment.index)) return "notPlayed";
    const file = visit.title.fileOf(segment);
    const alike = others.filter(({ played }) => played.has(file));
    if (alike.length === 0) return "otherRendition";
    const { pairFailures } = this.#world.options;
    const holders = alike.filter(
      (other) => other.visit.viewer.shares && canConnect(host, other.host, pairFailures),
    );
    return holders.length > 0 ? holders : "unreachable";
  }

  #causeOf({ host, request, player }: Viewer): TitleCause {
    const { file, holders } = request as NonNullable<Viewer["request"]>;
    if (typeof holders === "string") return holders;
    const keeping = holders.filter(
      (other) => (other.offersTitle && other.past.store.has(file)) || other.request?.file === file,
    );
    if (keeping.length === 0) return "notKept";
    if (player().isJoining) return "firstSegments";
    const sources = keeping.filter(
      (other) => !other.host.hasLeft && host.connections.isOpen(other.host.peer),
    );
    if (sources.length === 0) return "notConnected";
    if (!player().isListed) return "noHashes";
    return sources.every((other) => this.#uplinks.isFull(other.host)) ? "fullUplinks" : "missedDeadline";
  }
}
