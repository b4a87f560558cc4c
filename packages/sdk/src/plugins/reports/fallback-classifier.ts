import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import { type Cause, isUnshareable } from "../../client/stats/cause.ts";
import type { Verdict } from "../../client/stats/ledger.ts";
import type { Unreachable } from "../../client/unreachable.ts";
import type { Announcement, EngineEvent } from "../../engine/io.ts";
import type {
  DiscoveryHooks,
  PeerList,
  ReceivedSignal,
  TrackerStatus,
} from "../../platform/tracker/discovery.ts";
import type { FallbackReason } from "../../protocol/signaling/report.ts";

/** The signaling server responds and a dial opens within this time, as a rule. */
const USUAL_MS = 1 * second;
/** After this time they count as failed. */
const FAILED_MS = 3 * second;
/** Anybody can send offers. */
const MAX_OTHERS = 64;

interface ClassifierParts {
  readonly now: () => number;
  /** The policy that keeps this page from peers, if any. */
  readonly restriction: () => FallbackReason | undefined;
  /** The swarms have other members, and the server may have named none because of this page's NAT. */
  readonly isUnpaired?: () => boolean;
  readonly unreachable: Pick<Unreachable, "has"> | undefined;
}

interface Swarm {
  readonly announcedAt: number;
  /** False while announces request no peers, whose responses therefore name none. */
  wantsPeers: boolean;
  /** Its other members; undefined until the first response. */
  others?: Set<PeerId>;
}

/** Follows the signaling connection, the swarms and the peers of a page, to say what stood between it and peers. */
export class FallbackClassifier implements DiscoveryHooks {
  readonly reasons = this;
  readonly #parts: ClassifierParts;
  readonly #swarms = new Map<ContentId, Swarm>();
  readonly #connected = new Set<PeerId>();
  #tracker: TrackerStatus = "connecting";
  #trackerSince: number;
  /** Since when others are known while no peer is connected. */
  #diallingSince: number | undefined;

  constructor(parts: ClassifierParts) {
    this.#parts = parts;
    this.#trackerSince = parts.now();
  }

  /** The reason of bytes that arrive from the origin now. */
  judge(cause: Cause): Verdict {
    const { restriction, unreachable } = this.#parts;
    const restricted = restriction();
    // A dry run bounds the possible saving.
    if (restricted) return { reason: restricted === "dry-run" && isUnshareable(cause) ? cause : restricted };
    if (this.#connected.size > 0) return { reason: cause };
    const likely = isUnshareable(cause) ? cause : "alone";
    if (this.#tracker === "connecting")
      return this.#awaiting(this.#trackerSince, unreachable?.has("tracker") ? "no-signaling" : likely);
    // Also for unlisted segments: their hashes may come from that server.
    if (this.#tracker !== "up") return { reason: "no-signaling" };
    if (isUnshareable(cause)) return { reason: cause };
    if (this.#diallingSince !== undefined)
      return this.#awaiting(
        this.#diallingSince,
        unreachable?.has("peers") ? "no-route" : "too-early",
        "no-route",
      );
    return this.#withoutOthers();
  }

  onAnnounce(content: ContentId, { want }: Announcement): void {
    const swarm = this.#swarms.get(content) ?? { announcedAt: this.#parts.now(), wantsPeers: true };
    swarm.wantsPeers = want > 0;
    this.#swarms.set(content, swarm);
  }

  onLeave(content: ContentId): void {
    this.#swarms.delete(content);
    this.#review();
  }

  onState(state: TrackerStatus): void {
    [this.#tracker, this.#trackerSince] = [state, this.#parts.now()];
    // A new connection announces again.
    if (state !== "up") for (const swarm of this.#swarms.values()) delete swarm.others;
    this.#review();
  }

  onPeers(content: ContentId, { candidates }: PeerList): void {
    const swarm = this.#swarms.get(content);
    if (swarm?.wantsPeers || (swarm && !swarm.others))
      swarm.others = new Set(candidates.map(({ peer }) => peer));
    this.#review();
  }

  onSignal({ content, from }: ReceivedSignal): void {
    const others = this.#swarms.get(content)?.others;
    if (others && others.size < MAX_OTHERS) others.add(from);
    this.#review();
  }

  onUnknownPeer(peer: PeerId): void {
    for (const { others } of this.#swarms.values()) others?.delete(peer);
    this.#review();
  }

  onEvent(event: EngineEvent): void {
    if (event.type === "peer-connected") {
      this.#connected.add(event.peer);
      this.#review();
    } else if (event.type === "peer-disconnected") {
      this.#connected.delete(event.peer);
      this.onUnknownPeer(event.peer);
    }
  }

  /** The server is connected, and has named nobody. */
  #withoutOthers(): Verdict {
    const swarms = [...this.#swarms.values()];
    const unanswered = swarms.flatMap(({ others, announcedAt }) => (others ? [] : announcedAt));
    const since = Math.max(this.#trackerSince, ...unanswered);
    // A server that responds to no announce has refused them, or hangs.
    if (swarms.length > 0 && unanswered.length === swarms.length) return this.#awaiting(since, "alone");
    if (this.#parts.isUnpaired?.()) return { reason: "no-route" };
    // Without any swarm, a stream is about to announce its own.
    const isOpen = swarms.length === 0 || unanswered.length > 0;
    return isOpen ? this.#awaiting(since, "alone", "alone") : { reason: "alone" };
  }

  #awaiting(since: number, likely: FallbackReason, failure: FallbackReason = "no-signaling"): Verdict {
    const waitedMs = this.#parts.now() - since;
    return { reason: waitedMs < USUAL_MS ? likely : failure, isGuess: waitedMs < FAILED_MS };
  }

  #review(): void {
    const isDialling =
      this.#connected.size === 0 && [...this.#swarms.values()].some(({ others }) => others?.size);
    this.#diallingSince = isDialling ? (this.#diallingSince ?? this.#parts.now()) : undefined;
  }
}
