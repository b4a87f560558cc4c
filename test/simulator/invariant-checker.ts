import type { ContentId, PeerId } from "#sdk/base/ids.ts";
import { CHUNK_BYTES } from "#sdk/content/limits.ts";
import type { Effect, Input } from "#sdk/engine/io.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import type { Frame } from "#sdk/protocol/frame.ts";
import type { RequestFrame } from "#sdk/protocol/frames/request.ts";
import { inRun, type PieceRun } from "#sdk/protocol/piece-run.ts";
import type { SimHost } from "./sim-host.ts";

/** What one peer has sent us, and our pending requests to it. */
interface Remote {
  choked: boolean;
  readonly contents: Map<number, ContentId>;
  readonly has: Map<ContentId, Set<number>>;
  readonly requested: Map<
    number,
    { readonly content: ContentId; readonly piece: number; readonly chunk: number }
  >;
  readonly handles: Map<number, ContentId>;
}

/** Checks an engine's invariants after each step. */
export class InvariantChecker {
  readonly #host: SimHost;
  readonly #options: EngineOptions;
  readonly #remotes = new Map<PeerId, Remote>();
  readonly #fetches = new Set<number>();
  chokes = 0;
  framesSent = 0;
  interestsSent = 0;
  #prefetch: readonly PieceRun[] = [];
  requestsSent = 0;
  cancelsSent = 0;

  constructor(host: SimHost, options: EngineOptions) {
    this.#host = host;
    this.#options = options;
  }

  input(input: Input): void {
    if (input.type === "disconnected") this.#remotes.delete(input.peer);
    if (input.type === "origin-done" || input.type === "origin-failed") this.#fetches.delete(input.fetch);
    if (input.type === "prefetch") this.#prefetch = input.runs;
    if (input.type !== "frame") return;
    const remote = this.#remote(input.peer);
    const { frame } = input;
    if (frame.type === "choke") {
      remote.choked = true;
      remote.requested.clear();
    } else if (frame.type === "unchoke") remote.choked = false;
    else if (frame.type === "chunk" || frame.type === "reject") remote.requested.delete(frame.request);
    else if (frame.type === "open") {
      remote.contents.set(frame.handle, frame.content);
      const has = new Set<number>();
      for (let i = 0; i < frame.pieces; i++) {
        if (((frame.bits[i >> 3] as number) >> (7 - (i & 7))) & 1) has.add(i);
      }
      remote.has.set(frame.content, has);
    } else if (frame.type === "have") {
      const content = remote.contents.get(frame.handle);
      for (const piece of frame.pieces) if (content) remote.has.get(content)?.add(piece);
    }
  }

  effect(effect: Effect): void {
    switch (effect.type) {
      case "send":
        this.#must(
          this.#host.connections.isOpen(effect.peer),
          `sends ${effect.frame.type} over no connection`,
        );
        return this.#sends(effect.peer, effect.frame);
      case "disconnect":
        this.#must(this.#host.connections.knows(effect.peer), "disconnects an unknown peer");
        this.#remotes.delete(effect.peer);
        return;
      case "dial":
        this.#must(
          !this.#host.connections.knows(effect.peer),
          "dials a peer that is already connected or dialled",
        );
        this.#must(effect.peer !== this.#host.peer, "dials itself");
        return;
      case "fetch-origin":
        return this.#fetching(effect);
      case "cancel-origin":
        this.#must(this.#fetches.delete(effect.fetch), "cancels a fetch that does not run");
        return;
      default:
        return;
    }
  }

  /** After all effects of a step. */
  after(input: Input, now: number): void {
    const { engine } = this.#host;
    if (input.type === "connected") {
      const connections = engine.peers(now).length;
      this.#must(connections <= this.#options.maxConnections, `has ${connections} connections`);
    }
    this.#must(engine.wakeAt > now, `wants to wake at ${engine.wakeAt}, which is not later than now`);
  }

  #sends(peer: PeerId, frame: Frame): void {
    this.framesSent++;
    const remote = this.#remote(peer);
    if (frame.type === "open") remote.handles.set(frame.handle, frame.content);
    else if (frame.type === "interested") this.interestsSent++;
    else if (frame.type === "choke") this.chokes++;
    else if (frame.type === "cancel") {
      this.cancelsSent++;
      remote.requested.delete(frame.request);
    } else if (frame.type === "request") this.#requests(remote, frame);
  }

  #requests(remote: Remote, frame: RequestFrame): void {
    this.requestsSent++;
    const { piece } = frame;
    const content = remote.handles.get(frame.handle) as ContentId;
    this.#must(!remote.choked, "requests from a peer that chokes it");
    this.#must(remote.has.get(content)?.has(piece) ?? false, "requests a piece that the peer does not have");
    this.#wanted(content, piece, "a peer");
    const chunk = frame.offset / CHUNK_BYTES;
    for (const one of remote.requested.values()) {
      const twice = one.content === content && one.piece === piece && one.chunk === chunk;
      this.#must(!twice, "has two pending requests for one chunk to one peer");
    }
    remote.requested.set(frame.request, { content, piece, chunk });
    this.#must(remote.requested.size <= this.#options.maxPipeline, "has too many requests in flight");
    if (this.requestsSent % 16 === 0) this.#unverified();
  }

  #unverified(): void {
    const started = new Map<string, number>();
    for (const { requested } of this.#remotes.values()) {
      for (const { content, piece } of requested.values()) {
        started.set(`${content}${piece}`, this.#host.content(content).geometry.locate(piece).length);
        if (started.size > 1000) return;
      }
    }
    let bytes = 0;
    for (const length of started.values()) bytes += length;
    this.#must(bytes <= this.#options.maxUnverifiedBytes, "exceeds maxUnverifiedBytes");
  }

  /** A request starts within a window, ends within a want, and has no long stretch that is already stored. */
  #fetching({
    fetch,
    content,
    resource,
    first,
    count,
    whole,
  }: Extract<Effect, { type: "fetch-origin" }>): void {
    const { consumers } = this.#host;
    this.#fetches.add(fetch);
    // Without peers each want has a request of its own.
    const max = this.#options.maxOriginFetches + consumers.filter(({ over }) => !over).length;
    this.#must(this.#fetches.size <= max, "runs too many origin fetches");
    if (whole) return;
    this.#wanted(content, first, "the origin");
    const { geometry } = this.#host.content(content);
    const { offset } = geometry.locate(first + count - 1);
    const isWanted = consumers.some(
      ({ want }) => want.content === content && want.resource === resource && offset < want.end,
    );
    this.#must(isWanted, "requests unwanted bytes from the origin");
    for (let piece = first, hadBytes = 0; piece < first + count; piece++) {
      hadBytes = this.#host.stored(content).has(piece) ? hadBytes + geometry.length(piece) : 0;
      this.#must(hadBytes < 512 * 1024, `requests stored piece ${piece} from the origin`);
    }
  }

  #wanted(content: ContentId, piece: number, from: string): void {
    this.#must(!this.#host.stored(content).has(piece), `requests stored piece ${piece} from ${from}`);
    if (from === "a peer" && this.#prefetch.some((run) => inRun(run, piece))) return;
    const { resource, offset } = this.#host.content(content).geometry.locate(piece);
    const reached = this.#host.consumers.some(
      ({ want, consumed, over }) =>
        !over &&
        want.content === content &&
        want.resource === resource &&
        offset < consumed + this.#options.windowBytes,
    );
    this.#must(reached, `requests piece ${piece}, beyond every window, from ${from}`);
  }

  #remote(peer: PeerId): Remote {
    let remote = this.#remotes.get(peer);
    if (!remote) {
      remote = {
        choked: true,
        contents: new Map(),
        has: new Map(),
        requested: new Map(),
        handles: new Map(),
      };
      this.#remotes.set(peer, remote);
    }
    return remote;
  }

  #must(holds: boolean, otherwise: string): void {
    if (!holds) throw new Error(`Host ${this.#host.index} at ${this.#host.now} ms ${otherwise}.`);
  }
}
