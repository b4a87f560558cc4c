import { isIPv4 } from "node:net";
import type { Random } from "@rivulet/sdk/protocol";
import { addressKey, plainAddress } from "../../admission/client-address.ts";
import { type LimitScale, TokenBucket, UNSCALED } from "../../admission/rate-limits.ts";
import type { SignalingOptions } from "../../config/options.ts";
import { decodeBindingRequest, encodeBindingResponse } from "./binding.ts";

export type StunRates = Pick<SignalingOptions, "stunRate" | "stunAddressRate">;

/** Sources are hashed into this many buckets, so forged ones can neither grow the table nor evict a victim from it. */
const BUCKET_BITS = 16;
/** A burst is what the rate allows in this time: a page opens all its connections together. */
const ADDRESS_BURST_SECONDS = 2;
const FNV_PRIME = 0x01000193;

/** What became of a datagram to the STUN port. The last two get no response. */
export const STUN_RESULTS = ["success", "unknown-attribute", "rate-limited", "malformed"] as const;
export type StunResult = (typeof STUN_RESULTS)[number];

interface StunVerdict {
  readonly result: StunResult;
  /** Undefined: the datagram is dropped. */
  readonly response?: Buffer;
}

/** Decides what a datagram to the STUN port gets. */
export class StunResponder {
  readonly #rates: StunRates;
  readonly #scaleOf: LimitScale;
  readonly #all: TokenBucket;
  readonly #buckets = new Map<number, TokenBucket>();
  /** Keeps others from choosing sources that share a bucket with a given one. */
  readonly #seed: number;

  constructor(rates: StunRates, random: Random, scaleOf = UNSCALED) {
    this.#scaleOf = scaleOf;
    this.#rates = rates;
    this.#all = new TokenBucket({ perSecond: rates.stunRate, burst: rates.stunRate });
    this.#seed = Math.floor(random.next() * 2 ** 32);
  }

  /** Buckets in memory. */
  get buckets(): number {
    return this.#buckets.size;
  }

  respond(
    bytes: Buffer,
    source: { readonly address: string; readonly port: number },
    now: number,
  ): StunVerdict {
    // Nothing can be sent to port 0.
    const request = source.port === 0 ? undefined : decodeBindingRequest(bytes);
    // A socket's IPv4 address is plain, and its own key. Most of an audience's cost is here.
    const isV4 = isIPv4(source.address);
    const address = isV4 ? source.address : plainAddress(source.address);
    if (!request || !address) return { result: "malformed" };
    const key = isV4 ? address : addressKey(address);
    const cost = 1 / this.#scaleOf(key);
    // The source's own limit first: one that exceeds it takes nothing from the others.
    if (!this.#bucketOf(key).take(now, cost) || !this.#all.take(now)) return { result: "rate-limited" };
    return {
      result: request.unknown.length > 0 ? "unknown-attribute" : "success",
      response: encodeBindingResponse(request, { address, port: source.port }),
    };
  }

  #bucketOf(key: string): TokenBucket {
    let hash = this.#seed;
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), FNV_PRIME);
    const index = Math.imul(hash ^ (hash >>> 15), FNV_PRIME) >>> (32 - BUCKET_BITS);
    const perSecond = this.#rates.stunAddressRate;
    const burst = ADDRESS_BURST_SECONDS * perSecond;
    return this.#buckets.getOrInsertComputed(index, () => new TokenBucket({ perSecond, burst }));
  }
}
