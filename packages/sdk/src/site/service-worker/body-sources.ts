import { isCompressible } from "../../base/http.ts";
import { isWorthCancelling } from "../../bodies/cancelling.ts";
import { after, type BodyPart, firstByteOf } from "../../bodies/resumable-body.ts";
import type { ByteRange } from "../../client/response.ts";
import type { Match } from "../../client/validation/response-match.ts";
import { compressionOf, probeCompression } from "../../platform/origin/compression.ts";
import type { Compression } from "../../platform/origin/port.ts";
import { contentEncoding, isCompressed as mayBeCompressed } from "../../platform/origin/responses.ts";
import type { LeaderSource, LeaderSourceParts } from "./leader-source.ts";
import { fetchNetwork } from "./network.ts";
import type { NetworkLoads } from "./network-loads.ts";
import { type NetworkPart, networkPart } from "./network-part.ts";
import { gapEnd, type StoredPart, seemsStored, storedPart } from "./stored-part.ts";
import type { Validation } from "./validation.ts";

/** A rest of this share of a file is taken to be smaller than the compressed file, where the origin states no size. */
const SMALL_REST_SHARE = 1 / 32;

/** Repeats an attempt to get the rest of a body from the origin. */
type Retry = (attempt: () => Promise<BodyPart | undefined>) => Promise<BodyPart | undefined>;

export interface BodySourcesParts extends LeaderSourceParts {
  /** For a download. A page gets the origin's failure instead. */
  readonly retry?: Retry;
  /** The range that the page requested. */
  readonly range: ByteRange;
  readonly loads: Pick<NetworkLoads, "meter">;
  /** The network has begun to send the response's bytes, which the leader is to seed. */
  readonly onNetworkBody?: () => void;
}

/** The sources of one response's body: the store, the leader tab and the network. Each can resume where another ended. */
export class BodySources {
  readonly #parts: BodySourcesParts;
  readonly #leader: LeaderSource;
  readonly #validation: Validation;
  readonly #createdAt = performance.now();
  /** Set while the network is the source. */
  #networkPart: NetworkPart | undefined;
  #hasOriginFailed = false;
  /** Whether the first network response is the listed file; undefined until that matters. */
  #isConfirmed: boolean | undefined;
  #compression: Promise<Compression | undefined> | undefined;

  constructor(parts: BodySourcesParts, leader: LeaderSource, validation: Validation) {
    this.#parts = parts;
    this.#leader = leader;
    this.#validation = validation;
  }

  async canDoWithoutOrigin(range: ByteRange): Promise<boolean> {
    return (await seemsStored(this.#parts.listed, range)) || this.#leader.hasAll(range);
  }

  async fromStoreOrLeader(range: ByteRange): Promise<StoredPart | BodyPart | undefined> {
    return (await this.#fromStore(range)) ?? (await this.#leader.fetch(range));
  }

  #fromStore(range: ByteRange): Promise<StoredPart | undefined> {
    const { listed, leaders } = this.#parts;
    return storedPart(listed, range, (used) =>
      leaders.used(listed.manifest, { url: listed.listedUrl, ...used, from: "store" }),
    );
  }

  /** The file from the store up to `storedEnd`, and from one response of the origin after that. Undefined if either fails. */
  async storedStartAndRest(storedEnd: number): Promise<BodyPart | undefined> {
    const [start, rest] = await Promise.all([
      this.#fromStore({ start: 0, end: storedEnd }),
      this.#restFromNetwork({ start: storedEnd, end: this.#parts.range.end }, true),
    ]);
    const cancel = () => {
      start?.cancel();
      rest?.cancel();
    };
    if (!start || !rest) return void cancel();
    let position = 0;
    const read = async () => {
      const bytes = await (position < storedEnd ? start : rest).read();
      position += bytes?.byteLength ?? 0;
      return bytes;
    };
    return { read, cancel };
  }

  /** `match`: of the first network response; undefined for the rest of a body that has begun. */
  fromResponse(response: Response, range: ByteRange, match: Match | undefined): NetworkPart {
    const { listed, leaders, loads } = this.#parts;
    const isCompressed =
      response.status === 200
        ? mayBeCompressed(response, listed.sizeBytes)
        : Boolean(contentEncoding(response.headers));
    // If peers left, the rest of a compressed response would cost more than all of it.
    const isResumable = match !== "same-length" && !isCompressed;
    this.#parts.onNetworkBody?.();
    this.#networkPart = networkPart({
      listed,
      response,
      from: firstByteOf(response.headers),
      range,
      strict: match === undefined,
      adopt: (offset, bytes) => leaders.adopt(listed.manifest, { url: listed.listedUrl, offset, bytes }),
      onRead: isCompressed ? undefined : loads.meter(listed.url, this.#createdAt),
      canPeersContinue: (start, bytesPerSecond) =>
        isResumable && this.#canPeersContinue(start, bytesPerSecond, match && response),
    });
    return this.#networkPart;
  }

  /** The source of the rest, after the last one ended early. Only a download retries an origin that has failed. */
  async next(rest: ByteRange): Promise<BodyPart | undefined> {
    const network = this.#networkPart;
    this.#networkPart = undefined;
    const hasEngineGivenUp = this.#leader.onPartEnded();
    const { retry } = this.#parts;
    // A response that broke off in its first piece is compared with its continuation below.
    const isRetried = retry && network?.hasFailed() && network.match() !== "other";
    if (network?.canBeContinued() === false && !isRetried) return undefined;
    const fromNetwork = (range: ByteRange) =>
      retry ? retry(() => this.#restFromNetwork(range)) : this.#restFromNetwork(range);
    this.#hasOriginFailed ||= network?.hasFailed() || hasEngineGivenUp;
    if (!this.#hasOriginFailed) return (await this.fromStoreOrLeader(rest)) ?? fromNetwork(rest);
    const sent = network?.unverified() ?? new Uint8Array();
    const range = { start: rest.start - sent.byteLength, end: rest.end };
    const shared = (await this.canDoWithoutOrigin(range)) ? await this.fromStoreOrLeader(range) : undefined;
    const part = shared ?? (retry && (await fromNetwork(range)));
    if (!part || sent.byteLength === 0) return part;
    const confirmed = await after(sent, part).catch(() => undefined);
    if (!confirmed) part.cancel();
    return confirmed;
  }

  /**
   * Whole pieces from the network, since what was already sent must be followed by verified bytes. It ends where the store
   * has pieces again, as after a seek in a video, unless it `isLast`.
   */
  async #restFromNetwork(rest: ByteRange, isLast = false): Promise<BodyPart | undefined> {
    const { listed } = this.#parts;
    const { pieceBytes, sizeBytes } = listed;
    const compressed = await this.#compressedWhole(rest);
    if (compressed) return this.fromResponse(compressed, rest, undefined);
    // Without ranges, each gap would cost the whole file.
    const range =
      isLast || this.#validation.ignoresRanges
        ? rest
        : { start: rest.start, end: await gapEnd(listed, rest) };
    const start = range.start - (range.start % pieceBytes);
    const end = Math.min(sizeBytes, Math.ceil(range.end / pieceBytes) * pieceBytes);
    const response = await this.#validation.fetch({ range: `bytes=${start}-${end - 1}` });
    return response.ok ? this.fromResponse(response, range, undefined) : undefined;
  }

  /** The whole file, if the origin compresses it to fewer bytes than the rest has. Ranges are not compressed. */
  async #compressedWhole({ start, end }: ByteRange): Promise<Response | undefined> {
    const { request, listed } = this.#parts;
    const { url, headers, credentials } = request;
    const { sizeBytes, mediaType, storedBytes } = listed;
    // A range would be one of the stored file.
    if (storedBytes !== undefined) return this.#validation.fetch({});
    if (headers.has("range") || !isCompressible(mediaType) || end - start <= sizeBytes * SMALL_REST_SHARE)
      return undefined;
    this.#compression ??= probeCompression((init) => fetchNetwork(url, { ...init, credentials }), sizeBytes);
    const compression = await this.#compression;
    if (!compression || end - start <= (compression.bytes ?? 0)) return undefined;
    const response = await this.#validation.fetch({});
    if (response.ok && compressionOf(response, sizeBytes)) return response;
    this.#compression = Promise.resolve(undefined);
    void response.body?.cancel().catch(() => undefined);
    return undefined;
  }

  /**
   * Without Range support, a second request would return the whole file again. `first`: the body began with this response,
   * which may differ from the listed file in a later piece.
   */
  #canPeersContinue(start: number, bytesPerSecond: number, first: Response | undefined): boolean {
    const { end } = this.#parts.range;
    const isWorthIt = isWorthCancelling(end - start, this.#leader.waitsForPeers ? 0 : bytesPerSecond);
    if (!isWorthIt || this.#validation.ignoresRanges) return false;
    if (first && this.#isConfirmed === undefined) {
      this.#isConfirmed = false;
      void this.#validation.confirms(first).then((isConfirmed) => {
        this.#isConfirmed = isConfirmed;
      });
    }
    return this.#leader.pollHasAll({ start, end }) && this.#isConfirmed !== false;
  }
}
