import { MIB } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { firstByteOf } from "../../client/bodies/resumable-body.ts";
import { isPrivate } from "../../platform/origin/personal.ts";
import { keyOf } from "../../platform/urls.ts";
import { copiedBody } from "./copied-body.ts";
import type { KeepAlive } from "./keep-alive.ts";
import type { Leaders } from "./leaders.ts";
import { wakePages } from "./wake.ts";

const MAX_NAMED = 1000;

/**
 * With this much in memory, a page without peers starts its engine, which stores it. Only Chromium's HTTP cache keeps ranges:
 * in other browsers, the next visit downloads again what the store lacks.
 */
const START_ENGINE_BYTES = ("userAgentData" in (globalThis.navigator ?? {}) ? 16 : 4) * MIB;

/** Players that begin before their page runs an engine. What they load is kept in memory, so that the engine can seed it. */
export class EarlyPlayers {
  readonly #leaders: Leaders;
  readonly #keepAlive: Pick<KeepAlive, "begin">;
  /** The URL of each file's manifest. */
  readonly #named = new Map<string, string>();
  #isKeptAlive = false;

  constructor(leaders: Leaders, keepAlive: Pick<KeepAlive, "begin">) {
    this.#leaders = leaders;
    this.#keepAlive = keepAlive;
  }

  /** A page says that this manifest lists the file. */
  name(url: string, manifest: string): void {
    dropOldest(this.#named.set(keyOf(url), manifest), MAX_NAMED);
  }

  manifestOf(url: string): string | undefined {
    return this.#named.get(keyOf(url));
  }

  /** The same response. The next leader gets a copy of its bytes, if a page has named the file. */
  copied(url: string, response: Response): Response {
    const { body, headers } = response;
    const manifest = this.manifestOf(url);
    if (!manifest || !body || isPrivate(headers)) return new Response(body, response);
    const first = firstByteOf(headers);
    const onBytes = (at: number, bytes: Uint8Array) =>
      this.#leaders.adopt(manifest, { url, offset: first + at, bytes });
    return new Response(copiedBody(body, { onBytes, onEnd: this.#keepAlive.begin() }), response);
  }

  /** A player has requested a part of one of this manifest's files. */
  requested(manifest: string): void {
    const leaders = this.#leaders;
    if (leaders.get(manifest)) return;
    if (leaders.queuedBytes >= START_ENGINE_BYTES) wakePages(manifest);
    if (this.#isKeptAlive) return;
    // An idle Service Worker is terminated, with what it has queued.
    const release = this.#keepAlive.begin();
    this.#isKeptAlive = true;
    void leaders.changed.then(() => {
      this.#isKeptAlive = false;
      release();
    });
  }
}
