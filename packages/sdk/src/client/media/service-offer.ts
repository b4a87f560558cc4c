import { findOrigin } from "../../content/origin-patterns.ts";
import { deferred } from "../../platform/timers.ts";
import type { ManifestServiceInfo, SegmentsMessage } from "../../protocol/signaling/index.ts";

/** The URL of one of the manifest service's routes, on the signaling server's host. */
export function serviceUrl(signal: string, path: string, query: Record<string, string>): string {
  const url = new URL(path, signal.replace(/^ws/, "http"));
  url.search = new URLSearchParams(query).toString();
  return url.href;
}

/** What the signaling server has said about its manifest service. */
export class ServiceOffer {
  /** Called with each pushed segment list, and without one for each new connection. */
  readonly listeners = new Set<(message?: SegmentsMessage) => void>();
  /** Sends a `FollowMessage` by the latest connection. */
  follow: ((ticket: string, stop?: boolean) => void) | undefined;
  readonly #heard = deferred();
  #info: ManifestServiceInfo | undefined;
  #isPending = true;

  /** Settles with the server's first welcome, or when none is expected. Undefined from then on. */
  get pending(): Promise<void> | undefined {
    return this.#isPending ? this.#heard.promise : undefined;
  }

  /** Undefined unless the service reads from the origin of this playlist or segment. */
  for(url: string): ManifestServiceInfo | undefined {
    return this.#info && findOrigin(this.#info.origins, new URL(url).origin) ? this.#info : undefined;
  }

  /** Undefined for a server without one. */
  get info(): ManifestServiceInfo | undefined {
    return this.#info;
  }

  welcomed(info: ManifestServiceInfo | undefined, follow?: ServiceOffer["follow"]): void {
    this.#info = info;
    this.follow = follow;
    this.expectNone();
    this.tell();
  }

  tell(message?: SegmentsMessage): void {
    for (const listener of this.listeners) listener(message);
  }

  expectNone(): void {
    this.#isPending = false;
    this.#heard.resolve();
  }
}
