import {
  SIGNAL_CLOSE_CODES,
  type SignalCloseReason,
  type SignalErrorCode,
  type UnreachableCause,
} from "@rivulet/sdk/protocol";

/** The protocols that the server speaks, each on a path of its own. */
export const PROTOCOLS = ["rivulet", "webtorrent"] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export const INTRODUCTION_STEPS = ["offer", "answer", "candidate", "other"] as const;
export type IntroductionStep = (typeof INTRODUCTION_STEPS)[number];

/** Why the server terminated a connection without a close frame. */
export const CUT_REASONS = ["silent", "slow-reader"] as const;
type CutReason = (typeof CUT_REASONS)[number];

/** How a connection ended: closed by the server for a reason, terminated (`cut`), or ended by the client or its network. */
type EndReason = SignalCloseReason | "cut" | "client";
export const END_REASONS: readonly string[] = [...Object.keys(SIGNAL_CLOSE_CODES), "cut", "client"];

/** Why an upgrade was refused. */
export type UpgradeRefusal = SignalErrorCode | "not-found";
/** The usual ones, which the metrics list from the start. */
export const UPGRADE_REFUSALS: readonly UpgradeRefusal[] = [
  "not-found",
  "origin-not-allowed",
  "connecting-too-fast",
  "too-many-connections",
  "too-many-connections-from-address",
  "draining",
];

/** What became of a datagram to the STUN port. The last two get no response. */
export const STUN_RESULTS = ["success", "unknown-attribute", "rate-limited", "malformed"] as const;
export type StunResult = (typeof STUN_RESULTS)[number];

/** Counts by word. The words come from unions, so there are only a few. */
class Tally<Word extends string> {
  readonly #counts = new Map<string, number>();

  add(word: Word): void {
    this.#counts.set(word, (this.#counts.get(word) ?? 0) + 1);
  }

  /** 0 for a word that was never counted. */
  get(word: string): number {
    return this.#counts.get(word) ?? 0;
  }

  get total(): number {
    let total = 0;
    for (const count of this.#counts.values()) total += count;
    return total;
  }

  /** The words that were counted at least once. */
  get words(): Iterable<string> {
    return this.#counts.keys();
  }
}

/** Counts of one protocol since the start. */
export class ProtocolCounts {
  messagesReceived = 0;
  announces = 0;
  /** SDP offers whose answer was relayed back. */
  introductionsAnswered = 0;
  readonly introductions: Record<IntroductionStep, number> = { offer: 0, answer: 0, candidate: 0, other: 0 };

  /** One relayed message of a signaling exchange. */
  introduced(step: IntroductionStep): void {
    this.introductions[step] += 1;
    if (step === "answer") this.introductionsAnswered += 1;
  }
}

/** Counts of a server since its start. Plain numbers, as every message is counted; metrics read them only on request. */
export class Counts {
  readonly rivulet = new ProtocolCounts();
  readonly webtorrent = new ProtocolCounts();
  messagesSent = 0;
  /** TURN credentials that were made. */
  iceCredentials = 0;
  /** Short codes that got a number, and those that were paired with a guess. */
  codesOpened = 0;
  codesPaired = 0;
  readonly stunRequests = new Tally<StunResult>();
  /** Clients that reported that they reach no peer. */
  readonly unreachable = new Tally<UnreachableCause>();
  readonly refusals = new Tally<SignalErrorCode>();
  readonly upgradesRefused = new Tally<UpgradeRefusal>();
  readonly cuts = new Tally<CutReason>();
  readonly ends = new Tally<EndReason>();

  /** A message that was rejected with an error. */
  refused(code: SignalErrorCode): void {
    this.refusals.add(code);
  }

  /** A refused request for a WebSocket. */
  refusedUpgrade(code: UpgradeRefusal): void {
    this.upgradesRefused.add(code);
  }

  /** A connection that the server terminated. Its end is counted as well. */
  cut(reason: CutReason): void {
    this.cuts.add(reason);
  }

  ended(reason: EndReason): void {
    this.ends.add(reason);
  }

  get messagesReceived(): number {
    return this.rivulet.messagesReceived + this.webtorrent.messagesReceived;
  }
}

/** The step of a relayed signal, which simple-peer writes as its type. */
export function stepOf(signal: { readonly type?: unknown }): IntroductionStep {
  const { type } = signal;
  return type === "offer" || type === "answer" || type === "candidate" ? type : "other";
}

/** Counts of the manifest service since the start. */
export interface ManifestStats {
  readonly requests: number;
  /** Those of them for segment lists. */
  readonly segmentRequests: number;
  /** Those of them that got an error. */
  readonly failures: number;
  /** Hashes that could not be written to disk. */
  readonly storeErrors: number;
  readonly originFetches: number;
  /** Resources whose hashes were cached. */
  readonly cacheHits: number;
  /** Bytes received from origins. */
  readonly originBytes: number;
  /** Bytes that pages say they got from peers by the hashes of segment lists. */
  readonly savedBytes: number;
  /** How many causes keep streams from being shared. */
  readonly problems: number;
}

/** The manifest service of one process, for the status page. */
export interface ServiceStatus {
  /** Bytes of segments that it has downloaded for pages since the start, and that those got from peers. */
  readonly fetchedBytes: number;
  readonly savedBytes: number;
  /** Those of the last hour, the most frequent first. */
  readonly problems: readonly ServiceProblem[];
}

export interface ServiceProblem {
  /** The cause and the fix. It quotes URLs, which are untrusted text. */
  readonly message: string;
  readonly count: number;
}

/** The processes that share their swarms. */
export interface ClusterStats {
  /** Processes that are known to be alive, including this one. */
  readonly processes: number;
  /** Whether the backplane is connected. */
  readonly up: boolean;
  readonly messagesIn: number;
  readonly messagesOut: number;
}

/** The current state of a server, and its counts since the start. */
export interface ServerStats {
  readonly counts: Counts;
  readonly connections: Readonly<Record<Protocol, number>>;
  /** The option `maxConnections`. */
  readonly maxConnections: number;
  /** Peers that have said hello. */
  readonly peers: number;
  readonly swarms: Readonly<Record<Protocol, number>>;
  /** Memberships in all swarms together. */
  readonly members: Readonly<Record<Protocol, number>>;
  readonly draining: boolean;
  /** Addresses on which this process serves STUN; undefined without the option `stunPort`. */
  readonly stunAddresses: number | undefined;
  /** False while an earlier version of the policy file is in force; undefined without the option `policyFile`. */
  readonly isPolicyFileValid?: boolean | undefined;
  /** The same for `siteGroupsFile`. */
  readonly isSiteGroupsFileValid?: boolean | undefined;
  /** Counts the pages and seeders of each group in that file. */
  readonly siteGroupPeers?: () => ReadonlyMap<string, number>;
  /** Undefined where there is no manifest service. */
  readonly manifests: ManifestStats | undefined;
  /** Undefined where there is only one process. */
  readonly cluster: ClusterStats | undefined;
}
