import type { ContentId, PeerId } from "../../base/ids.ts";
import { minute, second } from "../../base/time.ts";
import { Expiry } from "./expiry.ts";

/** After the peer has renewed its token, which it does a minute ahead. */
const EXTEND_AHEAD_MS = 20 * second;
/** Longer than any dial. */
const CONNECT_WITHIN_MS = minute;
const MAX_RETRY_MS = minute;

export interface AdmissionsPorts {
  /** Requests the server's verdict, which may never come. */
  readonly vouch: (peer: PeerId) => void;
  /** The contents whose guarded swarms this peer is in. */
  readonly contents: () => readonly ContentId[];
  readonly isConnected: (peer: PeerId) => boolean;
  /** Replaces the contents that may be shared with a peer. */
  readonly admit: (peer: PeerId, contents: readonly ContentId[]) => void;
}

interface Applicant {
  readonly leases: Map<ContentId, Expiry>;
  connectBy: Expiry;
  /** Until the next request, while the peer lacks a lease. Its next token may allow more. */
  retryMs: number;
  timer?: ReturnType<typeof setTimeout>;
}

/** Which contents each peer may have, and until when. A lease outlasts the signaling connection, but not the token. */
export class Admissions {
  readonly #ports: AdmissionsPorts;
  readonly #applicants = new Map<PeerId, Applicant>();

  constructor(ports: AdmissionsPorts) {
    this.#ports = ports;
  }

  /** A connection is being made. The verdict arrives before it opens. */
  dialling(peer: PeerId): void {
    const connectBy = new Expiry(CONNECT_WITHIN_MS);
    const known = this.#applicants.get(peer) ?? { leases: new Map() };
    const applicant = Object.assign(known, { connectBy, retryMs: second });
    this.#applicants.set(peer, applicant);
    this.#review(peer, applicant);
  }

  /** Call when there is a new content, a new signaling connection, or after a sleep. */
  reviewAll(): void {
    for (const [peer, applicant] of this.#applicants) {
      applicant.retryMs = second;
      this.#review(peer, applicant);
    }
  }

  vouched(peer: PeerId, contents: readonly ContentId[], expiresInMs: number): void {
    const applicant = this.#applicants.get(peer);
    if (!applicant || expiresInMs === 0) return;
    const { leases } = applicant;
    const isNews = contents.some((content) => !leases.has(content));
    for (const content of contents) leases.set(content, new Expiry(expiresInMs));
    if (isNews) {
      const open = this.#ports.contents();
      for (const content of leases.keys()) if (!open.includes(content)) leases.delete(content);
      this.#ports.admit(peer, [...leases.keys()]);
    }
    this.#schedule(peer, applicant);
  }

  close(): void {
    for (const [peer, { timer, leases }] of this.#applicants) {
      clearTimeout(timer);
      if (leases.size > 0) this.#ports.admit(peer, []);
    }
    this.#applicants.clear();
  }

  #review(peer: PeerId, applicant: Applicant): void {
    const { leases, connectBy } = applicant;
    const isGone = connectBy.leftMs <= 0 && !this.#ports.isConnected(peer);
    const before = leases.size;
    for (const [content, { leftMs }] of leases) if (isGone || leftMs <= 0) leases.delete(content);
    if (isGone) {
      clearTimeout(applicant.timer);
      this.#applicants.delete(peer);
    } else {
      this.#schedule(peer, applicant);
      this.#ports.vouch(peer);
    }
    if (leases.size < before) this.#ports.admit(peer, [...leases.keys()]);
  }

  #schedule(peer: PeerId, applicant: Applicant): void {
    const { leases, retryMs } = applicant;
    const lacks = leases.size === 0 || this.#ports.contents().some((content) => !leases.has(content));
    const dueMs = [...leases.values()].map((lease) =>
      Math.min(lease.leftMs, lease.retryInMs(EXTEND_AHEAD_MS)),
    );
    clearTimeout(applicant.timer);
    applicant.timer = setTimeout(
      () => {
        applicant.retryMs = Math.min(MAX_RETRY_MS, 2 * retryMs);
        this.#review(peer, applicant);
      },
      Math.min(lacks ? retryMs : MAX_UNREVIEWED_MS, ...dueMs),
    );
  }
}

/** A peer that has left is forgotten within this time. */
const MAX_UNREVIEWED_MS = 10 * minute;
