import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { TrackerState } from "../io.ts";

/** The announces of one content. */
interface AnnounceTimes {
  /** When to announce next. */
  dueAt: number;
  /** When it was last announced. */
  doneAt: number;
  /** The same, while the tracker has not answered. */
  askedAt: number | undefined;
}

/** The shortest interval that a tracker can ask for. */
const SHORTEST_INTERVAL_MS = 5 * second;
/** An announce without an answer is repeated after this time. */
const UNANSWERED_MS = 60 * second;

/** Decides when to announce each content, and whether the tracker may still bring peers for it. */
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
    // The tracker's client repeats the announces that were made while it was disconnected: they are sent only now.
    for (const announcement of this.#announcements.values()) {
      if (announcement.askedAt !== undefined) announcement.askedAt = now;
    }
  }

  add(content: ContentId, now: number): void {
    this.#announcements.set(content, { dueAt: now, doneAt: Number.NEGATIVE_INFINITY, askedAt: undefined });
  }

  remove(content: ContentId): void {
    this.#announcements.delete(content);
  }

  /** Announces at `at` if the next announce is later, but no sooner than `leastMs` after the last one. */
  hurry(content: ContentId, at: number, leastMs = 0): void {
    const announcement = this.#announcements.get(content);
    if (announcement) {
      announcement.dueAt = Math.min(announcement.dueAt, Math.max(at, announcement.doneAt + leastMs));
    }
  }

  /** The contents to announce now. */
  due(now: number): ContentId[] {
    const due: ContentId[] = [];
    for (const [content, announcement] of this.#announcements) {
      if (announcement.dueAt > now) continue;
      due.push(content);
      announcement.dueAt = now + UNANSWERED_MS;
      announcement.askedAt = now;
      announcement.doneAt = now;
    }
    return due;
  }

  answered(content: ContentId, intervalMs: number, now: number): void {
    const announcement = this.#announcements.get(content);
    if (!announcement) return;
    announcement.askedAt = undefined;
    announcement.dueAt = now + Math.max(SHORTEST_INTERVAL_MS, intervalMs);
  }

  /** Until when the tracker may bring peers for this content; in the past when nothing is expected from it. */
  timeoutAt(content: ContentId): number {
    if (this.#state === "down") return 0;
    if (this.#state !== "up") return this.#connectTimeoutAt;
    const askedAt = this.#announcements.get(content)?.askedAt;
    return askedAt === undefined ? 0 : askedAt + this.#timeoutMs;
  }

  get wakeAt(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const announcement of this.#announcements.values()) at = Math.min(at, announcement.dueAt);
    return at;
  }
}
