import { MIB } from "../../base/bytes.ts";
import { second } from "../../base/time.ts";
import { type BodyPart, resumableBody } from "../../bodies/resumable-body.ts";
import type { ByteRange } from "../../client/response.ts";
import { sleep } from "../../platform/timers.ts";
import { CHECK_PEERS_EVERY_MS, LeaderSource, type LeaderSourceParts } from "./leader-source.ts";
import { fetchForPlayer } from "./network.ts";
import type { NetworkLoads } from "./network-loads.ts";
import { type NetworkPart, networkPart } from "./network-part.ts";
import { ReadAhead } from "./read-ahead.ts";
import { storedPart } from "./stored-part.ts";
import type { Validation } from "./validation.ts";

/** Enough for a first frame, at startup or after a seek. The origin sends that sooner than peers. */
export const BEGINNING_BYTES = 1 * MIB;
/** The engine gets this much at a time, a few seconds of HD video, so that it loads no more than is played. */
const PART_BYTES = 2 * MIB;
/** A cancelled response loses what is in flight, about a megabyte. */
const WORTH_CANCELLING_BYTES = 2 * PART_BYTES;
/** The pause after a source that brought nothing. It doubles each time, and `resumableBody` gives up after 31 s. */
const FIRST_RETRY_MS = second;

const NOTHING: BodyPart = { read: async () => undefined, cancel: () => undefined };

export interface PlayerBodyParts extends LeaderSourceParts {
  /** The range that the player requested. */
  readonly range: ByteRange;
  readonly loads: Pick<NetworkLoads, "meter">;
}

export interface FirstResponse {
  /** The origin's, which has the listed length. */
  readonly response: Response;
  /** Settles with whether the store and peers may continue it. */
  readonly isConfirmed: Promise<boolean>;
}

/** A URL with a query may have a signature, which a later request finds expired. */
export function mayExpire(url: string): boolean {
  return url.includes("?");
}

/**
 * The body of the response to a `<video>` or `<audio>` with a large file. The origin's response continues until peers have what
 * follows, or until it is far ahead. Whenever the player wants more after that, the store, peers and the origin are tried in turn.
 */
export class PlayerBody {
  readonly #parts: PlayerBodyParts;
  readonly #validation: Validation;
  readonly #createdAt = performance.now();
  /** The origin's first response. */
  #first: { readonly ahead: ReadAhead; readonly part: NetworkPart } | undefined;
  #isConfirmed: Promise<boolean> = Promise.resolve(true);
  /** Where the latest source began, and how many before it have brought nothing there. */
  #tried = { start: -1, failures: 0 };
  #isOver = false;

  constructor(parts: PlayerBodyParts, validation: Validation) {
    this.#parts = parts;
    this.#validation = validation;
  }

  /** Without the origin's response, the body begins with the store or peers. */
  open(first: FirstResponse | undefined, onEnd: (isOther: boolean) => void): ReadableStream<Uint8Array> {
    const { range } = this.#parts;
    if (first) {
      this.#isConfirmed = first.isConfirmed;
      this.#first = this.#read(first.response, range, false);
    }
    return resumableBody({
      first: this.#first?.part ?? NOTHING,
      range,
      next: (start) => this.#next({ start, end: range.end }),
      onEnd: () => {
        this.#isOver = true;
        onEnd(this.#isOther);
      },
    });
  }

  /** Whether an origin's response that has got to `start` need not go on. */
  async peersFollow(start: number): Promise<boolean> {
    const { range, request } = this.#parts;
    const end = mayExpire(request.url) ? range.end : Math.min(range.end, start + WORTH_CANCELLING_BYTES);
    const leader = new LeaderSource(this.#parts);
    return end - start >= PART_BYTES && leader.hasPeers && leader.hasAll({ start, end });
  }

  /** The hashes have shown that the player began with another file. */
  get #isOther(): boolean {
    return this.#first?.part.match() === "other";
  }

  async #next(rest: ByteRange): Promise<BodyPart | undefined> {
    const failures = rest.start === this.#tried.start ? this.#tried.failures + 1 : 0;
    this.#tried = { start: rest.start, failures };
    if (failures > 0) await sleep(FIRST_RETRY_MS * 2 ** (failures - 1));
    if (this.#isOver || this.#isOther) return undefined;
    const shared = (await this.#isConfirmed) && (await this.#fromStoreOrPeers(rest, failures > 0));
    return shared || (await this.#fromOrigin(rest).catch(() => undefined)) || NOTHING;
  }

  async #fromStoreOrPeers(rest: ByteRange, hasFailed: boolean): Promise<BodyPart | undefined> {
    const { listed, leaders } = this.#parts;
    const stored = await storedPart(listed, rest, (used) =>
      leaders.used(listed.manifest, { url: listed.listedUrl, ...used, from: "store" }),
    );
    if (stored) return stored;
    const { start } = rest;
    const end = Math.ceil((start + PART_BYTES) / listed.pieceBytes) * listed.pieceBytes;
    const part = { start, end: Math.min(rest.end, end) };
    // Peers have brought the player further than the origin would have. What they lack can wait that long (played-files.ts).
    const mayWaitMs = Math.max(0, (this.#first?.ahead.timeOf(start) || 0) - performance.now());
    const leader = new LeaderSource({ ...this.#parts, mayWaitMs });
    if (!leader.hasPeers) return undefined;
    const availability = await leader.availability(part);
    const isWorthwhile = availability === "some" || mayWaitMs > 0 || leader.waitsForPeers;
    return availability === "all" || (isWorthwhile && !hasFailed) ? leader.fetch(part) : undefined;
  }

  /** From the start of a piece, because only verified bytes may follow those that the player has. */
  async #fromOrigin(rest: ByteRange): Promise<BodyPart | undefined> {
    const { request, listed } = this.#parts;
    const { pieceBytes, sizeBytes } = listed;
    if (this.#isOver) return undefined;
    const start = rest.start - (rest.start % pieceBytes);
    const end = Math.min(sizeBytes, Math.ceil(rest.end / pieceBytes) * pieceBytes);
    const response = await fetchForPlayer(request, { start, end }, sizeBytes);
    if (response.status === 206 && this.#validation.compare(response) !== "other")
      return this.#read(response, rest, true).part;
    void response.body?.cancel().catch(() => undefined);
    return undefined;
  }

  #read(response: Response, range: ByteRange, strict: boolean): { ahead: ReadAhead; part: NetworkPart } {
    const { listed, leaders, loads, request } = this.#parts;
    const ahead = new ReadAhead(response, {
      pieceBytes: listed.pieceBytes,
      mayEnd: () => !this.#isOther && !mayExpire(request.url),
      onRead: loads.meter(listed.url, this.#createdAt),
    });
    const part = networkPart({
      listed,
      response: ahead.response,
      from: ahead.position,
      range,
      strict,
      adopt: (offset, bytes) => leaders.adopt(listed.manifest, { url: listed.listedUrl, offset, bytes }),
      canPeersContinue: () => false,
    });
    void this.#stopForPeers(ahead);
    return { ahead, part };
  }

  async #stopForPeers(ahead: ReadAhead): Promise<void> {
    if (!(await this.#isConfirmed)) return;
    while (ahead.isOpen) {
      const hasBegun = ahead.position >= this.#parts.range.start + BEGINNING_BYTES;
      if (hasBegun && (await this.peersFollow(ahead.position)) && !this.#isOther) return ahead.stop();
      await sleep(CHECK_PEERS_EVERY_MS);
    }
  }
}
