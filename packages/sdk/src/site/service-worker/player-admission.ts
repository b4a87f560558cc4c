import { second } from "../../base/time.ts";
import { LARGE_FILE_BYTES } from "../../platform/origin/http-cache.ts";
import { rangeNeedsPreflight } from "../../platform/origin/range-preflight.ts";
import { isCrossOrigin } from "../../platform/urls.ts";
import { LeaderSource } from "./leader-source.ts";
import type { Leaders } from "./leaders.ts";
import type { ListedFile } from "./listed-files.ts";
import { mayExpire } from "./player-body.ts";
import { isAllStored } from "./stored-part.ts";
import type { OriginHeads } from "./validation.ts";

/** A page's engine has started by then, and knows better. */
const EXPECTED_FOR_MS = 10 * second;

/**
 * Which players begin with the Service Worker: those of a page with peers, and those whose whole file the store has. All others
 * send their own requests, whose responses only the browser can read as slowly as they play.
 */
export class PlayerAdmission {
  readonly #leaders: Leaders;
  readonly #heads: OriginHeads;
  /** By manifest, ms since 1970. */
  readonly #expectedUntil = new Map<string, number>();

  constructor(leaders: Leaders, heads: OriginHeads) {
    this.#leaders = leaders;
    this.#heads = heads;
  }

  /** A page that runs no engine yet will have peers: the signaling server has named one, or the page before it had some. */
  expectPeers(manifest: string): void {
    this.#expectedUntil.set(manifest, Date.now() + EXPECTED_FOR_MS);
  }

  /** What can be told of `admits` at once. */
  mayAdmit(listed: ListedFile): boolean {
    const { url, sizeBytes, isOptedIn } = listed;
    // The player's own ranges need no preflight.
    if (rangeNeedsPreflight(url)) return false;
    const known = this.#heads.get(listed);
    if (known) return known.isListed && !known.isCached;
    const isDelayedByProbe = isCrossOrigin(url) && sizeBytes < LARGE_FILE_BYTES && !isOptedIn;
    return !isDelayedByProbe && this.#hasPeers(listed);
  }

  async admits(listed: ListedFile, pageId: string): Promise<boolean> {
    if (!this.mayAdmit(listed)) return false;
    const { url, sizeBytes } = listed;
    const leader = new LeaderSource({ request: new Request(url), pageId, listed, leaders: this.#leaders });
    if (this.#hasPeers(listed) && (!mayExpire(url) || leader.waitsForPeers)) return true;
    return (await isAllStored(listed)) || leader.hasAll({ start: 0, end: sizeBytes });
  }

  #hasPeers({ manifest }: ListedFile): boolean {
    const leader = this.#leaders.get(manifest);
    const isExpected = Date.now() < (this.#expectedUntil.get(manifest) ?? 0);
    return leader?.hasPeers ?? (isExpected || leader?.waitsForPeers === true);
  }
}
