import type { ContentId } from "../../base/ids.ts";

/** The sizes of a page's swarms, as the signaling server last reported them. Each includes the page. */
export class Audience {
  readonly #members = new Map<ContentId, number>();
  /** Swarms whose announce has no response yet. */
  readonly #awaited = new Set<ContentId>();
  /** Those of watched titles. */
  readonly #watched = new Set<ContentId>();

  /** The size of the largest swarm; 0 while none is known. */
  get size(): number {
    return Math.max(0, ...this.#members.values());
  }

  /** Whether a swarm has another member, and the page wants something there. */
  get hasOthers(): boolean {
    return [...this.#members].some(([swarm, members]) => members > 1 && !this.#watched.has(swarm));
  }

  /** Whether `size` is known, and no response in flight can raise it. */
  get isSettled(): boolean {
    return this.#members.size > 0 && this.#awaited.size === 0;
  }

  of(swarm: ContentId): number {
    return this.#members.get(swarm) ?? 0;
  }

  announced(swarm: ContentId, isWatched = false): void {
    if (isWatched) this.#watched.add(swarm);
    else this.#watched.delete(swarm);
    this.#awaited.add(swarm);
  }

  counted(swarm: ContentId, members: number): void {
    this.#awaited.delete(swarm);
    this.#members.set(swarm, members);
  }

  left(swarm: ContentId): void {
    this.#awaited.delete(swarm);
    this.#members.delete(swarm);
    this.#watched.delete(swarm);
  }

  clear(): void {
    this.#awaited.clear();
    this.#members.clear();
  }

  /** The server is gone, or has refused something. */
  expectNoResponse(): void {
    this.#awaited.clear();
  }
}
