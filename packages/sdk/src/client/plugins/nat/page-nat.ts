import { Emitter } from "../../../base/emitter.ts";
import type { NatFinding } from "../../../platform/webrtc/nat-probe.ts";
import type { NatKind } from "../../../protocol/signaling/nat.ts";
import type { UnreachableCause } from "../../../protocol/signaling/ping.ts";
import type { DebugLog } from "../../debug-log.ts";
import type { NatStorage } from "./stored-nat.ts";

export type ProbeNat = (urls: readonly string[], signal: AbortSignal) => Promise<NatFinding>;

interface PageNatParts {
  /** Undefined where the page must not contact a STUN server. */
  readonly probe: ProbeNat | undefined;
  /** Undefined where nothing may outlive the page. */
  readonly storage: NatStorage | undefined;
  /** The page has ICE servers of its own, which may open routes that the signaling server does not know. */
  readonly hasOwnServers: boolean;
  readonly debug: Pick<DebugLog, "write">;
}

/** What a page knows of its NAT. The last page's kind holds until this one's probe ends. */
export class PageNat {
  readonly #parts: PageNatParts;
  readonly #emitter = new Emitter<{ change: undefined }>();
  #urls: readonly string[] | undefined;
  #kind: NatKind | undefined;
  /** Set from the start of a probe until another one is due. */
  #probing: AbortController | undefined;
  #finding: NatFinding | undefined;

  constructor(parts: PageNatParts) {
    this.#parts = parts;
    this.#kind = parts.probe && parts.storage?.read();
  }

  /** Undefined while unknown, and where no probe could correct a remembered kind. */
  get kind(): NatKind | undefined {
    return this.#urls && this.#kind;
  }

  /** The kind that the signaling server is told. */
  get announced(): NatKind | undefined {
    return this.#parts.hasOwnServers ? undefined : this.kind;
  }

  /** Whether the server may hide peers from this page because of its NAT. */
  get limitsPairing(): boolean {
    return this.#pairing !== "cone";
  }

  /** Calls the listener when the server has to pair this page differently. Returns a function that removes it. */
  onChange(listener: () => void): () => void {
    return this.#emitter.on("change", listener);
  }

  /** Takes the signaling server's STUN URLs for a probe; undefined if it has no second port. */
  useUrls(urls: readonly string[] | undefined): void {
    const before = this.#pairing;
    this.#urls = urls;
    this.#report(before);
  }

  /** Starts the probe, unless it has run. */
  probe(): void {
    const { probe } = this.#parts;
    if (!probe || !this.#urls || this.#probing) return;
    this.#probing = new AbortController();
    const { signal } = this.#probing;
    void probe(this.#urls, signal).then((finding) => {
      if (signal.aborted) return;
      this.#finding = finding;
      this.#parts.debug.write("peers", `NAT: ${finding}`);
      if (finding === "cone" || finding === "symmetric") this.#set(finding);
      else if (finding === "unclear" || this.#kind !== "blocked") this.#set(undefined);
    });
  }

  /** Ends a probe in progress. The next network may be another, so a kind that hides peers is probed again. */
  interrupt(): void {
    if (this.#finding && !this.limitsPairing) return;
    this.#probing?.abort();
    this.#probing = this.#finding = undefined;
  }

  /** Silence alone may be the fault of the server's firewall. It means `blocked` once peers prove that STUN works. */
  diagnosed(cause: UnreachableCause): void {
    if (cause === "udp-blocked" && this.#finding === "silent") this.#set("blocked");
  }

  /** A peer has connected, so UDP gets somewhere. */
  connected(): void {
    if (this.#kind === "blocked") this.#set(undefined);
  }

  #set(kind: NatKind | undefined): void {
    const before = this.#pairing;
    this.#kind = kind;
    this.#parts.storage?.write(kind);
    this.#report(before);
  }

  /** The server pairs an unknown kind like a cone. */
  get #pairing(): NatKind {
    return this.announced ?? "cone";
  }

  #report(before: NatKind): void {
    if (this.#pairing !== before) this.#emitter.emit("change", undefined);
  }
}
