import type { ContentId } from "#sdk/base/ids.ts";
import { second } from "#sdk/base/time.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { NAMED_SEGMENTS } from "#sdk/content/segment-query.ts";
import { ListedPredictor } from "#sdk/video/hashes/listed-predictor.ts";
import { HashesWait, type PlaybackGet } from "#sdk/video/hashes/wait.ts";
import type { SimHost } from "../sim-host.ts";
import type { Ladder, Playlist, SegmentName } from "../video/playlist.ts";
import { HASHING_MS } from "../video/service-playlist.ts";
import type { World } from "../world.ts";
import type { PageContent } from "./page-content.ts";
import { BUFFER } from "./past.ts";
import type { SegmentStore } from "./segment-store.ts";
import type { Title } from "./title.ts";

/** As in `video/hashes/service-stream.ts`. */
const MIN_AHEAD = 2;
/** As in `video/hashes/meeting.ts`. */
const ANNOUNCE_MS = second / 2;

interface TitlePlaylistParts {
  readonly world: World;
  readonly host: SimHost;
  readonly title: Title;
  readonly content: PageContent;
  readonly store: SegmentStore;
  /** Before the simulation began. */
  readonly loaded: readonly SegmentName[];
}

/**
 * A model of `video/hashes/service-stream.ts` for VOD. The page has a content of its own. It requests hashes from the manifest
 * service only while it has company, and offers what its store has.
 */
export class TitlePlaylist implements Playlist {
  readonly ladder: Ladder;
  readonly content: PageContent;
  readonly first: number;
  readonly end: number;
  readonly swarms: ContentId[];
  readonly predictor: ListedPredictor;
  readonly stored: number[] = [];
  readonly #parts: TitlePlaylistParts;
  /** Before the engine ran. */
  readonly #loaded: Resource[];
  readonly #listed = new Set<Resource>();
  #hasCompany = false;
  #announcedAt = 0;
  #isRunning = false;
  /** Continues the lookup that waits for company or for a list. */
  #onNews: (() => void) | undefined;

  constructor(parts: TitlePlaylistParts) {
    const { title, content, loaded } = parts;
    this.#parts = parts;
    this.ladder = title.recording.ladder;
    this.first = loaded.length;
    this.end = title.recording.segments;
    this.content = content;
    this.swarms = [title.swarm];
    this.predictor = new ListedPredictor(content.geometry);
    this.#loaded = loaded.map((segment) => title.fileOf(segment));
    content.onCompany = (hasCompany) => {
      this.#hasCompany = hasCompany;
      this.#onNews?.();
    };
  }

  /** Hands the store's segments to the engine, which `start` starts. */
  open(start: () => void): void {
    const { world, store, content } = this.#parts;
    for (const file of this.#loaded.filter((one) => store.has(one))) {
      content.add(file);
      this.stored.push(...content.piecesOf(file));
    }
    this.#announcedAt = world.queue.now;
    this.#isRunning = true;
    start();
  }

  /** Joins a rendition's swarm. */
  meet(rendition: number): void {
    const { world, host, title } = this.#parts;
    const swarm = title.trackSwarm(rendition);
    if (this.swarms.includes(swarm)) return;
    this.swarms.push(swarm);
    this.#announcedAt = world.queue.now;
    if (this.#isRunning) host.input({ type: "meet", content: this.content.content, swarms: this.swarms });
  }

  whenPublished(_: number, then: () => void): void {
    then();
  }

  lookUp(segment: SegmentName, dueInMs: number, then: (resource: number | undefined) => void): void {
    const { queue } = this.#parts.world;
    const file = this.#parts.title.fileOf(segment);
    // Players switch away from the rendition that they start with.
    if (dueInMs > 0) this.meet(segment.rendition);
    const playback = { dueInMs, durationMs: this.ladder.segmentMs, targetMs: BUFFER.maxBufferMs };
    const { leftMs } = new HashesWait({ playback } as PlaybackGet, () => queue.now);
    let isRequested = false;
    const finish = (): void => {
      if (this.#onNews !== proceed) return;
      this.#onNews = undefined;
      then(this.#listed.has(file) ? this.#add(file) : undefined);
    };
    const proceed = (): void => {
      const isListed = this.#listed.has(file);
      if (this.#hasCompany && !isRequested && (!isListed || this.#runsShort(segment))) {
        isRequested = true;
        this.#request(segment);
      }
      if (isListed && (this.#hasCompany || isRequested)) finish();
    };
    this.#onNews = proceed;
    proceed();
    queue.after(Math.min(leftMs, this.#announcedAt + ANNOUNCE_MS - queue.now), () => isRequested || finish());
    queue.after(leftMs, finish);
  }

  /** The player has a segment, from wherever. */
  loaded(segment: SegmentName): void {
    const { host, store, title } = this.#parts;
    const file = title.fileOf(segment);
    store.add(file);
    if (this.#isRunning) this.#add(file);
    else this.#loaded.push(file);
    for (const piece of this.content.piecesOf(file))
      if (!host.stored(this.content.content).has(piece)) host.finds(this.content, piece);
  }

  #runsShort({ rendition, index }: SegmentName): boolean {
    const ahead = { rendition, index: Math.min(index + MIN_AHEAD, this.end - 1) };
    return !this.#listed.has(this.#parts.title.fileOf(ahead));
  }

  #request({ rendition, index }: SegmentName): void {
    const { world, host, title } = this.#parts;
    const files = Array.from({ length: Math.min(NAMED_SEGMENTS, this.end - index) }, (_, at) =>
      title.fileOf({ rendition, index: index + at }),
    );
    world.queue.after(world.origin.roundTripMs(host) + HASHING_MS, () => {
      for (const file of files) this.#listed.add(file);
      this.predictor.listed(files.map((file) => this.#add(file)));
      host.onGrew?.();
      this.#onNews?.();
    });
  }

  #add(file: Resource): number {
    const isNew = !this.content.has(file);
    const resource = this.content.add(file);
    if (isNew) this.#parts.host.grew(this.content);
    return resource;
  }
}
