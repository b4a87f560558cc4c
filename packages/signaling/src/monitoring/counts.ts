import {
  SIGNAL_CLOSE_CODES,
  SIGNAL_ERROR_CODES,
  type SignalCloseReason,
  type SignalErrorCode,
  UNREACHABLE_CAUSES,
} from "@rivulet/sdk/protocol";

/** The protocols that the server speaks, each on a path of its own. */
export const PROTOCOLS = ["rivulet", "webtorrent"] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export type IntroductionStep = "offer" | "answer" | "candidate" | "other";

const CLOSE_REASONS = Object.keys(SIGNAL_CLOSE_CODES) as SignalCloseReason[];

/** Why an upgrade was refused. */
export type UpgradeRefusal = SignalErrorCode | "not-found";
/** The usual ones, which the metrics list from the start. */
const UPGRADE_REFUSALS: readonly UpgradeRefusal[] = [
  "not-found",
  "origin-not-allowed",
  "connecting-too-fast",
  "too-many-connections",
  "too-many-connections-from-address",
  "draining",
];

/** Counts by word. The words come from unions, so there are only a few. */
export class WordCounts<Word extends string> extends Map<Word, number> {
  /** `known` words are there from the start, at 0, as Prometheus needs it to compute rates. */
  constructor(known: readonly Word[]) {
    super(known.map((word) => [word, 0]));
  }

  add(word: Word): void {
    this.set(word, (this.get(word) ?? 0) + 1);
  }

  get total(): number {
    return [...this.values()].reduce((sum, count) => sum + count, 0);
  }
}

/** Counts of one protocol since the start. */
export class ProtocolCounts {
  messagesReceived = 0;
  announces = 0;
  /** Relayed messages of signaling exchanges. */
  readonly introductions: Record<IntroductionStep, number> = { offer: 0, answer: 0, candidate: 0, other: 0 };
}

/** Counts of a server since its start. Plain numbers, as every message is counted; metrics read them only on request. */
export class Counts {
  readonly rivulet = new ProtocolCounts();
  readonly webtorrent = new ProtocolCounts();
  messagesSent = 0;
  /** TURN credentials that were made. */
  iceCredentials = 0;
  /** Clients that reported that they reach no peer. */
  readonly unreachable = new WordCounts(UNREACHABLE_CAUSES);
  /** Messages that were rejected with an error. */
  readonly refusals = new WordCounts(SIGNAL_ERROR_CODES);
  readonly upgradesRefused = new WordCounts(UPGRADE_REFUSALS);
  /** Why the server terminated a connection without a close frame. Its end is counted as well. */
  readonly cuts = new WordCounts(["silent", "slow-reader"]);
  /** How a connection ended: closed by the server for a reason, terminated (`cut`), or ended by the client or its network. */
  readonly ends = new WordCounts([...CLOSE_REASONS, "cut", "client"]);
}

/** The step of a relayed signal, which simple-peer writes as its type. */
export function stepOf(signal: { readonly type?: unknown }): IntroductionStep {
  const { type } = signal;
  return type === "offer" || type === "answer" || type === "candidate" ? type : "other";
}

/** The processes that share their swarms. */
export interface ClusterStats {
  /** Whether the backplane is connected. */
  readonly isUp: boolean;
  /** Other processes that are alive. */
  readonly processes: number;
  /** Messages since the start. */
  readonly received: number;
  readonly published: number;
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
  /** The same two counts of passive members, which those leave out. */
  readonly passive: { readonly swarms: number; readonly members: number };
  readonly draining: boolean;
  /** Undefined where there is only one process. */
  readonly cluster: ClusterStats | undefined;
}
