import type { ContentId } from "../../base/ids.ts";
import { minute } from "../../base/time.ts";
import type { Announcement } from "../../engine/io.ts";
import type { Headroom } from "../bandwidth/headroom.ts";
import type { Hooks } from "./plugin.ts";
import type { SessionParts } from "./session-parts.ts";

/** A player that requests nothing for this long has paused or ended, and needs no bandwidth. */
const IDLE_MS = 1 * minute;

type WatchParts = Pick<SessionParts, "conditions" | "discovery" | "debug">;

/** Exchanges an engine's `Headroom` with the signaling server, and limits its sharing by that while a player loads. */
export class HeadroomWatch implements Hooks {
  readonly #headroom: Headroom;
  readonly #parts: WatchParts;
  /** Undefined while the player is idle, or the origin is fast. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isClosed = false;

  constructor(headroom: Headroom, parts: WatchParts) {
    this.#headroom = headroom;
    this.#parts = parts;
  }

  /** A player has requested a segment, or has got one. */
  played(isAnnounceDue = false): void {
    clearTimeout(this.#timer);
    const { isLow, blamesOrigin } = this.#headroom;
    const mayBeLow = (isLow || blamesOrigin) && !this.#isClosed;
    this.#timer = mayBeLow ? setTimeout(() => this.#rest(), IDLE_MS) : undefined;
    this.#apply();
    if (isAnnounceDue) this.#parts.discovery.announceAgain();
  }

  beforeAnnounce(_: ContentId, announcement: Announcement): Announcement {
    const slowOrigin = this.#headroom.blamesOrigin;
    return slowOrigin === undefined ? announcement : { ...announcement, slowOrigin };
  }

  onOriginFull(isFull: boolean): void {
    this.#headroom.isOriginFull = isFull;
    this.#apply();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  #rest(): void {
    this.#timer = undefined;
    this.#apply();
  }

  #apply(): void {
    const { conditions, debug } = this.#parts;
    const isLow = this.#timer !== undefined && this.#headroom.isLow;
    if (isLow === conditions.isBandwidthLow) return;
    debug.write(
      "peers",
      isLow ? "no bandwidth to spare: segments come from the origin" : "bandwidth to spare",
    );
    conditions.setBandwidthLow(isLow);
  }
}
