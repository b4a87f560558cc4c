import { lastOf } from "../../base/compat.ts";
import { asNamed, following, type PlayedSegment } from "../../client/media/played-segment.ts";
import type { Playback } from "../../client/playback.ts";
import { asChecked } from "./own-segments.ts";
import { AHEAD_SEGMENTS, hasTime, MIN_AHEAD, type PeerSearch } from "./peer-search.ts";
import type { HashSource, ServedStream, ServiceHashes } from "./service-hashes.ts";
import type { HashesWait } from "./wait.ts";

/** For VOD and behind the live edge, hashes can cost the CDN a request. So the page gets only those of what peers or the store have. */
export class HeldByPeers implements HashSource {
  readonly #hashes: ServiceHashes;
  readonly #search: PeerSearch;
  readonly #stream: ServedStream;
  #hasDoubted = false;

  constructor(hashes: ServiceHashes, search: PeerSearch, stream: ServedStream) {
    this.#hashes = hashes;
    this.#search = search;
    this.#stream = stream;
  }

  async list(segment: PlayedSegment, wait: HashesWait, mayBeStored: boolean): Promise<void> {
    const hashes = this.#hashes;
    const name = hashes.nameOf(segment);
    if (mayBeStored || hashes.listed(segment)) this.#search.loading(segment.group, name);
    else await this.#search.wait(segment.group, name, wait);
    const isWanted = () =>
      !hashes.listed(segment) &&
      (mayBeStored || (this.#search.of(name) === "held" && hasTime(wait.request.playback.dueInMs)));
    if (isWanted() && !(await hashes.mayList(segment, wait))) return;
    if (isWanted()) await wait.forList(hashes.lists.loading(segment.pattern));
    const isWaiting = isWanted() && wait.listMs > 0;
    if (isWaiting) {
      const next = this.#unlistedAhead(segment, mayBeStored).map(asNamed);
      await wait.forList(hashes.request({ ...segment, next }, true, { isAtEdge: false }));
    } else this.#requestAhead(segment, wait.request.playback, mayBeStored);
    if (hashes.listed(segment)) return;
    const found = this.#search.of(name);
    if (isWaiting ? wait.listMs > 0 : found === "none" || found === "differs") hashes.decline(segment);
    if (found === "differs" && wait.listMs > 0) await wait.forList(this.#doubt(segment));
    // A peer may request its hashes as soon as this page has it.
    hashes.offer(segment, false);
    this.seeded(segment);
  }

  hashed(segment: PlayedSegment, playback: Playback | undefined): void {
    this.#requestAhead(segment, playback);
  }

  seeded(segment: PlayedSegment): void {
    if (!this.#hashes.lists.error(segment.pattern)) this.#hashes.sendOffers();
  }

  /** A peer has an older encoding, or viewers get different bytes. Only the service can say, and the owner needs to know the latter. */
  #doubt(segment: PlayedSegment): Promise<void> | undefined {
    const hashes = this.#hashes;
    const own = hashes.check.own.of(segment);
    if (!own || this.#hasDoubted || hashes.check.passed.has(segment)) return undefined;
    this.#hasDoubted = true;
    return hashes.lists.request(segment.pattern, async () =>
      hashes.query({ check: { ...(await asChecked(own)), disputed: true } }),
    );
  }

  #unlistedAhead(segment: PlayedSegment, mayBeStored: boolean, most = AHEAD_SEGMENTS): PlayedSegment[] {
    const hashes = this.#hashes;
    // A player may never request again what it has loaded out of order, as Shaka Player does to probe the codecs.
    const isAvailable = (one: PlayedSegment) =>
      hashes.stored.index.has(one) ? mayBeStored : this.#search.of(hashes.nameOf(one)) === "held";
    // Live hashes expire sooner.
    const ahead = following(segment).slice(0, this.#stream.isLive ? Math.min(most, MIN_AHEAD) : most);
    return ahead.filter((one) => isAvailable(one) && !hashes.find(one));
  }

  #requestAhead(segment: PlayedSegment, playback: Playback | undefined, mayBeStored = false): void {
    const hashes = this.#hashes;
    if (playback?.durationMs && !hasTime(playback.dueInMs + playback.durationMs)) return;
    // The check needs the latest own segment, and another one from the origin would replace that.
    const soon = hashes.check.passed.has(segment)
      ? MIN_AHEAD
      : Number(hashes.check.own.of(segment)?.segment === segment);
    if (hashes.lists.loading(segment.pattern) || this.#unlistedAhead(segment, mayBeStored, soon).length === 0)
      return;
    const next = this.#unlistedAhead(segment, mayBeStored).map(asNamed);
    const listed = [segment, ...following(segment).slice(0, MIN_AHEAD - 1)].flatMap(
      (one) => hashes.find(one) ?? [],
    );
    void hashes.request({ ...segment, next }, false, { isAtEdge: false, after: lastOf(listed) });
  }
}
