import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { TrackerState } from "../io.ts";

/** The announces of one content. */
interface AnnounceTimes {
  /** When to announce next. */
  dueAt: number;
  /** When it was last announced. */
  doneAt: number;
  /** The same, while the response is pending. */
  pendingSince: number | undefined;
}

/** The shortest interval that a tracker can set. */
const SHORTEST_INTERVAL_MS = 5 * second;
/** An announce without a response is retried after this time. */
const RETRY_MS = 60 * second;

/** Schedules each content's announces, and keeps the discovery timeout for the tracker's response. */
export class Announcer {
  readonly #timeoutMs: number;
  readonly #announcements = new Map<ContentId, AnnounceTimes>();
  #state: TrackerState["state"] = "down";
  #connectTimeoutAt = 0;

  constructor(options: { readonly timeoutMs: number }) {
    this.#timeoutMs = options.timeoutMs;
  }

  tracker(tracker: TrackerState, now: number): void {
    this.#state = tracker.state;
    if (tracker.state === "connecting") this.#connectTimeoutAt = now + tracker.timeoutMs;
    if (tracker.state === "reached") this.#connectTimeoutAt = now + this.#timeoutMs;
    if (tracker.state !== "up") return;
    // The tracker client resends the announces made while it was disconnected, so their timeouts start now.
    for (const announcement of this.#announcements.values()) {
      if (announcement.pendingSince !== undefined) announcement.pendingSince = now;
    }
  }

  add(content: ContentId, now: number): void {
    this.#announcements.set(content, {
      dueAt: now,
      doneAt: Number.NEGATIVE_INFINITY,
      pendingSince: undefined,
    });
  }

  remove(content: ContentId): void {
    this.#announcements.delete(content);
  }

  /** Moves the next announce forward to `at`, but no sooner than `minIntervalMs` after the last one. */
  announceBy(content: ContentId, at: number, minIntervalMs = 0): void {
    const announcement = this.#announcements.get(content);
    if (announcement) {
      announcement.dueAt = Math.min(announcement.dueAt, Math.max(at, announcement.doneAt + minIntervalMs));
    }
  }

  /** The contents to announce now. */
  due(now: number): ContentId[] {
    const due: ContentId[] = [];
    for (const [content, announcement] of this.#announcements) {
      if (announcement.dueAt > now) continue;
      due.push(content);
      announcement.dueAt = now + RETRY_MS;
      announcement.pendingSince = now;
      announcement.doneAt = now;
    }
    return due;
  }

  onResponse(content: ContentId, intervalMs: number, now: number): void {
    const announcement = this.#announcements.get(content);
    if (!announcement) return;
    announcement.pendingSince = undefined;
    announcement.dueAt = now + Math.max(SHORTEST_INTERVAL_MS, intervalMs);
  }

  /** Until when the tracker may list peers for this content; in the past if no response is pending. */
  timeoutAt(content: ContentId): number {
    if (this.#state === "down") return 0;
    if (this.#state !== "up") return this.#connectTimeoutAt;
    const pendingSince = this.#announcements.get(content)?.pendingSince;
    return pendingSince === undefined ? 0 : pendingSince + this.#timeoutMs;
  }

  get wakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const announcement of this.#announcements.values()) at = Math.min(at, announcement.dueAt);
    return at;
  }
}
