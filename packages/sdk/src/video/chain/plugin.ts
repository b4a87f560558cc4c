import { lastOf } from "../../base/compat.ts";
import { second } from "../../base/time.ts";
import type { OpenManifest } from "../../client/session/open-manifest.ts";
import type { Hooks, Plugin } from "../../client/session/plugin.ts";
import type { SessionParts } from "../../client/session/session-parts.ts";
import type { EngineEvent } from "../../engine/io.ts";
import type { ChainRunner } from "./index.ts";

type ChainSession = ConstructorParameters<typeof ChainRunner>[1];
type ChainParts = Pick<SessionParts, "peer" | "environment" | "problem">;

/** After this time without a request, a stream gives way to another one that is being played. */
const IDLE_MS = 15 * second;

export const chain: Plugin = { start: (session) => new FollowedChain(session.parts, session) };

/**
 * Follows the signed chain of the live stream that is being played, or of the newest. A connection carries one chain, so any
 * other live stream of the page reloads its manifest instead.
 */
export class FollowedChain implements Hooks {
  readonly #parts: ChainParts;
  readonly #session: ChainSession;
  #stream: OpenManifest | undefined;
  #newest: OpenManifest | undefined;
  #playedAt = 0;
  #runner: ChainRunner | undefined;

  constructor(parts: ChainParts, session: ChainSession) {
    this.#parts = parts;
    this.#session = session;
  }

  onContents(open: readonly OpenManifest[]): void {
    const newest = lastOf(open.filter(({ manifest }) => manifest.live?.chain));
    const isKept = newest === this.#newest && this.#stream !== undefined && open.includes(this.#stream);
    this.#newest = newest;
    if (!isKept) this.#follow(newest);
  }

  onLivePlayed(stream: OpenManifest): void {
    const now = this.#parts.environment.now();
    if (stream.manifest.live?.chain && now > this.#playedAt + IDLE_MS) this.#follow(stream);
    if (stream === this.#stream) this.#playedAt = now;
  }

  #follow(stream: OpenManifest | undefined): void {
    if (stream === this.#stream) return;
    this.close();
    this.#stream = stream;
    this.#playedAt = this.#parts.environment.now();
    if (!stream) return;
    stream.input({ type: "chain-followed", content: stream.manifest.content });
    const { environment, problem } = this.#parts;
    const loading = environment.extension("chain") as Promise<typeof import("./index.ts")>;
    loading.then(({ ChainRunner }) => {
      if (this.#stream !== stream || this.#runner || !stream.live) return;
      this.#runner = new ChainRunner({ ...this.#parts, ...stream.source }, this.#session, stream.input);
      stream.live.chain = this.#runner;
    }, problem);
  }

  onEvent(event: EngineEvent): void {
    if (!("content" in event)) this.#runner?.onEvent(event);
  }

  close(): void {
    this.#runner?.close();
    if (this.#stream?.live) this.#stream.live.chain = undefined;
    this.#runner = undefined;
    this.#stream = undefined;
  }
}
