import type { ContentId } from "#sdk/base/ids.ts";
import { second } from "#sdk/base/time.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { NAMED_SEGMENTS } from "#sdk/content/segment-query.ts";
import { ListedPredictor } from "#sdk/video/hashes/listed-predictor.ts";
import { AHEAD_SEGMENTS, MIN_AHEAD, PeerSearch, RESPONSE_WAIT_MS } from "#sdk/video/hashes/peer-search.ts";
import { HashesWait, type PlaybackGet } from "#sdk/video/hashes/wait.ts";
import type { SimHost } from "../sim-host.ts";
import type { Ladder, Playlist, SegmentName } from "../video/playlist.ts";
import { HASHING_MS } from "../video/service-playlist.ts";
import type { World } from "../world.ts";
import { nameOf, type PageContent } from "./page-content.ts";
import { BUFFER } from "./past.ts";
import type { SegmentStore } from "./segment-store.ts";
import type { ServiceRequests } from "./service-requests.ts";
import type { Title } from "./title.ts";

const TRACK = "video";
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
  readonly service: ServiceRequests;
}

/**
 * A model of `video/hashes/held-by-peers.ts`. The page has a content of its own. It requests the hashes of what
 * peers have, and offers what its store has.
 */
export class TitlePlaylist implements Playlist {
  readonly ladder: Ladder;
  readonly content: PageContent;
  readonly first: number;
  readonly end: number;
  readonly swarms: ContentId[];
  readonly predictor: ListedPredictor;
  readonly stored: number[] = [];
  hasPeers = false;
  readonly #parts: TitlePlaylistParts;
  /** Before the engine ran. */
  readonly #loaded: Resource[];
  readonly #listed = new Set<Resource>();
  readonly #search: PeerSearch;
  #isRequesting = false;
  #announcedAt = 0;
  #isRunning = false;
  /** Continues the lookup that waits for other viewers, for their responses or for a list. */
  #onNews: (() => void) | undefined;

  constructor(parts: TitlePlaylistParts) {
    const { world, host, title, content, loaded } = parts;
    this.#parts = parts;
    this.ladder = title.recording.ladder;
    this.first = loaded.length;
    this.end = title.recording.segments;
    this.content = content;
    this.swarms = [title.swarm];
    this.predictor = new ListedPredictor(content.geometry);
    this.#loaded = loaded.map((segment) => title.fileOf(segment));
    this.#search = new PeerSearch(
      (query) => host.input({ type: "track-query", content: content.content, query }),
      () => host.bandwidth.headroom.isOriginFull === true,
    );
    content.onAvailability = (segments) => {
      this.#search.found(segments);
      world.queue.after(0, () => this.#onNews?.());
    };
    content.onHasPeers = (hasPeers) => {
      this.hasPeers = hasPeers;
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
    content.sendNames();
    for (const file of this.#loaded.slice(-1)) this.#search.loaded(TRACK, nameOf(file), file);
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
    const endsAt = queue.now + leftMs;
    const name = nameOf(file);
    const search = this.#search;
    const finish = (): void => then(this.#listed.has(file) ? this.#add(file) : undefined);
    const isWanted = (): boolean => !this.#listed.has(file) && search.of(name) === "held";
    const list = (): void => {
      if (isWanted() && queue.now < endsAt) {
        this.#request([file, ...this.#unlistedAhead(segment, AHEAD_SEGMENTS)]);
        return this.#until(() => !this.#isRequesting, endsAt, finish);
      }
      this.#requestAhead(segment);
      finish();
    };
    const awaitHolder = (): void => {
      const isDone = (): boolean => this.#listed.has(file) || search.of(name) !== "loading";
      search.loading(TRACK, name);
      this.#until(isDone, endsAt, () => this.#until(() => !isWanted() || !this.#isRequesting, endsAt, list));
    };
    const query = (): void => {
      if (!this.hasPeers) return finish();
      search.requested(TRACK, [file, ...this.#ahead(segment, NAMED_SEGMENTS - 1)].map(nameOf));
      const isKnown = (): boolean => this.#listed.has(file) || search.of(name) !== "unknown";
      this.#until(isKnown, Math.min(endsAt, queue.now + RESPONSE_WAIT_MS), awaitHolder);
    };
    this.#until(() => this.hasPeers, Math.min(endsAt, this.#announcedAt + ANNOUNCE_MS), query);
  }

  #until(holds: () => boolean, at: number, then: () => void): void {
    const { queue } = this.#parts.world;
    if (holds() || at <= queue.now) return then();
    const check = (isLate = false): void => {
      if (this.#onNews !== check || !(isLate || holds())) return;
      this.#onNews = undefined;
      then();
    };
    this.#onNews = check;
    queue.after(at - queue.now, () => check(true));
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
    if (!this.#isRunning) return;
    this.#search.loaded(TRACK, nameOf(file), file);
    this.#requestAhead(segment);
  }

  #ahead({ rendition, index }: SegmentName, most: number): Resource[] {
    return Array.from({ length: Math.min(most, this.end - index - 1) }, (_, at) =>
      this.#parts.title.fileOf({ rendition, index: index + 1 + at }),
    );
  }

  #unlistedAhead(segment: SegmentName, most: number): Resource[] {
    return this.#ahead(segment, most).filter(
      (file) => this.#search.of(nameOf(file)) === "held" && !this.#listed.has(file),
    );
  }

  #requestAhead(segment: SegmentName): void {
    if (this.#isRequesting || this.#unlistedAhead(segment, MIN_AHEAD).length === 0) return;
    const before = [this.#parts.title.fileOf(segment), ...this.#ahead(segment, MIN_AHEAD - 1)];
    this.#request(
      this.#unlistedAhead(segment, AHEAD_SEGMENTS),
      before.filter((file) => this.#listed.has(file)).slice(-1),
    );
  }

  /** `before`: the listed segment that they follow, if any. Without it, the player waits for the first. */
  #request(files: readonly Resource[], before?: readonly Resource[]): void {
    const { world, host, service } = this.#parts;
    this.#isRequesting = true;
    service.listed(files, !before);
    world.queue.after(world.origin.roundTripMs(host) + HASHING_MS, () => {
      this.#isRequesting = false;
      for (const file of files) this.#listed.add(file);
      this.predictor.listed([...(before ?? []), ...files].map((file) => this.#add(file)));
      host.onGrew?.();
      this.#onNews?.();
    });
  }

  #add(file: Resource): number {
    const isNew = !this.content.has(file);
    const resource = this.content.add(file);
    if (!isNew) return resource;
    this.content.sendNames();
    this.#parts.host.grew(this.content);
    return resource;
  }
}
