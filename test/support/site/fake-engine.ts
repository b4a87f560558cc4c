import { Emitter } from "#sdk/base/emitter.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import type { Client } from "#sdk/client/client.ts";
import type { RivuletEvents } from "#sdk/client/events.ts";
import type { ListedFiles } from "#sdk/client/manifest/listed-files.ts";
import type { RivuletRequestInit } from "#sdk/client/playback.ts";
import { Switches, type SwitchOptions } from "#sdk/client/policy/switches.ts";
import type { TabHints } from "#sdk/client/prefetch-hints.ts";
import { addQuality, NO_QUALITY, type QualityStats } from "#sdk/client/quality/quality-stats.ts";
import { planResponse, respond, unsatisfiable } from "#sdk/client/response.ts";
import { NO_STATS } from "#sdk/client/stats/statistics.ts";
import { keyOf } from "#sdk/platform/urls.ts";

type Engine = Pick<
  Client,
  | "ready"
  | "state"
  | "error"
  | "stats"
  | "line"
  | "sharing"
  | "setSwitches"
  | "stopSeeding"
  | "seedTrack"
  | "sizeOf"
  | "needManifest"
  | "addManifest"
  | "removeManifest"
  | "lookUp"
  | "prefetchFor"
  | "catalogue"
  | "fetchListed"
  | "adopt"
  | "keep"
  | "unsaved"
  | "used"
  | "measured"
  | "isCurrent"
  | "hasPeers"
  | "has"
  | "had"
  | "on"
  | "destroy"
>;

/** An engine's files: bytes by URL. */
export type Files = ReadonlyMap<string, Uint8Array>;

const CHUNK_BYTES = 1000;

/** The members of an engine that a leading tab uses, and their arguments. */
export class FakeEngine implements Engine {
  readonly ready: Promise<void>;
  readonly asked: (readonly [url: string, range: string | null])[] = [];
  readonly inits: RivuletRequestInit[] = [];
  readonly adopted: (readonly [url: string, offset: number, bytes: Uint8Array])[] = [];
  readonly kept: (readonly [url: string, bytes: Uint8Array])[] = [];
  readonly usedParts: (readonly [url: string, start: number, end: number, from: string | undefined])[] = [];
  readonly stopped: string[] = [];
  readonly hints = new Map<object, TabHints>();
  readonly emitter = new Emitter<RivuletEvents>();
  /** How many listeners each event has. */
  readonly listeners = new Map<keyof RivuletEvents, number>();
  /** The manifests that were added. One whose URL has `missing` in it is refused. */
  readonly manifests = new Set<string>();
  /** Files of the parts of a split manifest that are not loaded. */
  readonly inParts = new Map<string, Uint8Array>();
  #files: Files;
  /** Each version of the files has another one. */
  readonly #root: Uint8Array;
  state: Client["state"] = "starting";
  error: RivuletError | undefined;
  stats: Client["stats"] = NO_STATS;
  line: Client["line"];
  sharing: Client["sharing"] = { downloads: true, uploads: true, because: [] };
  unsavedPieces: ReturnType<Client["unsaved"]> = [];
  current = true;
  manifestNeeds = 0;
  rules: ListedFiles["rules"];
  hasPeers: boolean | undefined = false;
  /** URLs of files that are stored as a whole. */
  whole: readonly string[] = [];
  /** Bodies stop after this many bytes. */
  stopsAt = Number.POSITIVE_INFINITY;
  #settle!: { readonly resolve: () => void; readonly reject: (error: unknown) => void };
  readonly #destroyed = new AbortController();

  constructor(files: Files, version: number) {
    this.#files = files;
    this.#root = new Uint8Array(32).fill(version);
    this.ready = new Promise((resolve, reject) => {
      this.#settle = { resolve, reject };
    });
    this.ready.catch(() => undefined);
  }

  start(): void {
    this.state = "running";
    this.#settle.resolve();
  }

  fail(error: RivuletError): void {
    this.state = "origin-only";
    this.error = error;
    this.emitter.emit("problem", error);
    this.#settle.reject(error);
  }

  /** The manifest has come after all. */
  recover(): void {
    this.state = "running";
    this.error = undefined;
    this.emitter.emit("recovered", { state: "running" });
  }

  prefetchFor(tab: object, hints: TabHints | undefined): void {
    if (hints) this.hints.set(tab, hints);
    else this.hints.delete(tab);
  }

  setSwitches(...all: readonly SwitchOptions[]): void {
    const switches = new Switches();
    switches.set(...all);
    this.sharing = { ...this.sharing, downloads: switches.peers, uploads: switches.peers && switches.upload };
  }

  async seedTrack(): Promise<void> {}

  stopSeeding(playlist: string): void {
    this.stopped.push(playlist);
  }

  needManifest(): void {
    this.manifestNeeds++;
  }

  async addManifest(url: string): Promise<void> {
    if (url.includes("missing")) throw new RivuletError("manifest-unreachable", "HTTP 404.");
    this.manifests.add(url);
  }

  async removeManifest(url: string): Promise<void> {
    this.manifests.delete(url);
  }

  async lookUp(url: string): Promise<number | undefined> {
    const bytes = this.inParts.get(url);
    if (bytes) this.#files = new Map([...this.#files, [url, bytes]]);
    if (bytes) this.emitter.emit("manifests", { urls: [] });
    return this.sizeOf(url);
  }

  sizeOf(url: string): number | undefined {
    return this.state === "running" ? this.#files.get(keyOf(url))?.byteLength : undefined;
  }

  catalogue(): ListedFiles {
    if (this.state !== "running") return { content: "", entries: [] };
    const entries = Array.from(
      this.#files,
      ([url, { byteLength }]) => [url, byteLength, 1000, undefined, this.#root, new Uint8Array()] as const,
    );
    return {
      content: `version ${this.#root[0]}`,
      entries,
      ...(this.rules && { rules: this.rules }),
      ...(this.inParts.size > 0 && { isSplit: true }),
    };
  }

  async fetchListed(url: string, init: RivuletRequestInit): Promise<Response | undefined> {
    const range = new Headers(init.headers).get("range");
    this.asked.push([url, range]);
    this.inits.push(init);
    const bytes = this.#files.get(keyOf(url));
    if (!bytes) return undefined;
    const resource = { sizeBytes: bytes.byteLength, mediaType: "text/plain", root: this.#root };
    const answer = planResponse(resource, range);
    if (!answer) return unsatisfiable(resource, url);
    const { start, end } = answer.range;
    return respond(this.#body(bytes.subarray(start, end), init.signal ?? undefined), answer, { url });
  }

  async adopt(url: string, bytes: Uint8Array, offset = 0): Promise<number> {
    this.adopted.push([url, offset, bytes]);
    return bytes.byteLength;
  }

  async keep(url: string, bytes: Uint8Array): Promise<void> {
    this.kept.push([url, bytes]);
  }

  unsaved(): ReturnType<Client["unsaved"]> {
    return this.unsavedPieces;
  }

  used(url: string, start: number, end: number, from?: "store" | "origin"): void {
    this.usedParts.push([url, start, end, from]);
  }

  measured(period: QualityStats): void {
    this.stats = { ...this.stats, quality: addQuality(this.stats.quality ?? NO_QUALITY, period) };
  }

  has(url: string): boolean {
    return this.whole.includes(url);
  }

  async availability(url: string): Promise<"none" | "some" | "all"> {
    return this.has(url) ? "all" : "none";
  }

  had(): readonly string[] {
    return this.whole;
  }

  async isCurrent(): Promise<boolean> {
    return this.current;
  }

  readonly on: Client["on"] = (name, listener) => {
    const count = (more: number) => this.listeners.set(name, (this.listeners.get(name) ?? 0) + more);
    const stop = this.emitter.on(name, listener);
    count(1);
    return () => {
      stop();
      count(-1);
    };
  };

  async destroy(): Promise<void> {
    this.state = "destroyed";
    this.#destroyed.abort(new Error("It was destroyed."));
    this.#settle.reject(this.#destroyed.signal.reason);
  }

  #body(bytes: Uint8Array, signal: AbortSignal | undefined): ReadableStream<Uint8Array> {
    let at = 0;
    const isStuck = (end: number) => end > this.stopsAt;
    const ends = AbortSignal.any([this.#destroyed.signal, ...(signal ? [signal] : [])]);
    return new ReadableStream(
      {
        async pull(controller) {
          if (at >= bytes.byteLength) return controller.close();
          const end = Math.min(at + CHUNK_BYTES, bytes.byteLength);
          if (!ends.aborted && isStuck(end))
            await new Promise((resolve) => ends.addEventListener("abort", resolve));
          if (ends.aborted) return controller.error(ends.reason);
          controller.enqueue(bytes.slice(at, end));
          at = end;
        },
      },
      { highWaterMark: 0 },
    );
  }
}
