import type { ContentId } from "../../base/ids.ts";
import { minute } from "../../base/time.ts";
import type { Policy } from "../../client/policy/sharing.ts";
import type { Hooks, Plugin, PluginSession } from "../../client/session/plugin.ts";
import type { SessionContext } from "../../client/session/session-parts.ts";
import type { RivuletStats } from "../../client/stats/statistics.ts";
import type { Announcement, EngineEvent } from "../../engine/io.ts";
import type { PeerList, ReceivedSignal } from "../../platform/tracker/discovery.ts";
import { type NatFinding, probeNat } from "../../platform/webrtc/nat-probe.ts";
import { type NatKind, parseNatKind } from "../../protocol/signaling/nat.ts";
import type { UnreachableCause } from "../../protocol/signaling/ping.ts";

/** Devices change networks. */
const STORED_MS = 10 * minute;

export const nat: Plugin = {
  setUp(context) {
    const { options, conditions } = context;
    // Such a page must not contact a STUN server.
    return conditions.relayOnly || options.iceTransportPolicy === "relay" ? undefined : new PageNat(context);
  },
};

/**
 * Finds the page's kind of NAT, and adds it to each announce. The last page's kind holds until this one's probe ends. That
 * starts when the page could also dial or be dialled, and nothing waits for it.
 */
class PageNat implements Hooks {
  readonly nat = this;
  readonly #context: SessionContext;
  #policy: Policy | undefined;
  /** The signaling server's STUN URLs for a probe; undefined if it has no second port. */
  #urls: readonly string[] | undefined;
  #kind: NatKind | undefined;
  /** The server pairs an unknown kind like a cone. */
  #pairing: NatKind = "cone";
  /** Set from the start of a probe until another one is due. */
  #probing: AbortController | undefined;
  #finding: NatFinding | undefined;

  constructor(context: SessionContext) {
    this.#context = context;
    const [kind, at] = context.signalingStorage?.read("nat")?.split(" ") ?? [];
    if (Math.abs(Date.now() - Number(at)) < STORED_MS) this.#kind = parseNatKind(kind);
  }

  /** Undefined while unknown, and where no probe could correct a remembered kind. */
  get kind(): NatKind | undefined {
    return this.#urls && this.#kind;
  }

  /** Whether the server may hide peers from this page because of its NAT. */
  get limitsPairing(): boolean {
    return this.#pairing !== "cone";
  }

  stats(): Partial<RivuletStats> {
    return this.kind ? { nat: this.kind } : {};
  }

  onStart({ parts: { policy } }: PluginSession): void {
    this.#policy = policy;
    policy.onChange(() => policy.admits() || this.#interrupt());
  }

  onNatProbeUrls(urls: readonly string[] | undefined): void {
    this.#urls = urls;
    this.#changed();
  }

  beforeAnnounce(_: ContentId, announcement: Announcement): Announcement {
    return this.#announced ? { ...announcement, nat: this.#announced } : announcement;
  }

  onPeers(swarm: ContentId, { members = 1 }: PeerList): void {
    if (members > 1) this.#probe(swarm);
  }

  onSignal({ content }: ReceivedSignal): void {
    this.#probe(content);
  }

  onServer(event: string): void {
    if (event === "down" || event === "closed") this.#interrupt();
  }

  /** Silence alone may be the fault of the server's firewall. It means `blocked` once peers prove that STUN works. */
  onUnreachable(cause: UnreachableCause): void {
    if (cause === "udp-blocked" && this.#finding === "silent") this.#set("blocked");
  }

  onEvent({ type }: EngineEvent): void {
    // UDP gets somewhere.
    if (type === "peer-connected" && this.#kind === "blocked") this.#set(undefined);
  }

  /** A page's own ICE servers may open routes that the signaling server does not know. */
  get #announced(): NatKind | undefined {
    return this.#context.options.iceServers.length > 0 ? undefined : this.kind;
  }

  #probe(swarm: ContentId): void {
    const { environment, debug } = this.#context;
    if (!this.#urls || this.#probing || !this.#policy?.admits(swarm)) return;
    this.#probing = new AbortController();
    const { signal } = this.#probing;
    void (environment.probeNat ?? probeNat)(this.#urls, signal).then((finding) => {
      if (signal.aborted) return;
      this.#finding = finding;
      debug.write("peers", `NAT: ${finding}`);
      if (finding === "cone" || finding === "symmetric") this.#set(finding);
      else if (finding === "unclear" || this.#kind !== "blocked") this.#set(undefined);
    });
  }

  /** Ends a probe in progress. The next network may be another, so a kind that hides peers is probed again. */
  #interrupt(): void {
    if (this.#finding && !this.limitsPairing) return;
    this.#probing?.abort();
    this.#probing = this.#finding = undefined;
  }

  #set(kind: NatKind | undefined): void {
    this.#kind = kind;
    this.#context.signalingStorage?.write("nat", kind && `${kind} ${Date.now()}`);
    this.#changed();
  }

  #changed(): void {
    const before = this.#pairing;
    this.#pairing = this.#announced ?? "cone";
    if (this.#pairing !== before) this.#context.discovery.announceAgain();
    this.#context.statsChanged();
  }
}
