import { minute, type SignalErrorCode, second } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "../config/options.ts";
import type { Caller } from "./permissions.ts";

interface Rate {
  /** Tokens that come back in a second. */
  readonly perSecond: number;
  /** Tokens that a full bucket holds. */
  readonly burst: number;
}

/** How many times the usual limits an `addressKey` has: more than 1 in a named site group. */
export type LimitScale = (address: string) => number;
export const UNSCALED: LimitScale = () => 1;

/** What sums of fractions of a millisecond may be off by. */
const ROUNDING_MS = 0.001;

/**
 * A token bucket: `burst` is its size, `perSecond` the sustained rate. It keeps one time, at which it will be full again (the
 * generic cell rate algorithm, ITU-T I.371), so it needs no timer.
 */
export class TokenBucket {
  readonly #perSecond: number;
  readonly #burst: number;
  #fullAt = 0;

  constructor({ perSecond, burst }: Rate) {
    this.#perSecond = perSecond;
    this.#burst = burst;
  }

  /** Takes this many tokens; takes none and returns false when there are fewer. */
  take(now: number, tokens = 1): boolean {
    const fullAt = this.#fullAfter(now, tokens);
    if (fullAt === undefined) return false;
    this.#fullAt = fullAt;
    return true;
  }

  /** Whether there are this many tokens to take. */
  has(now: number, tokens = 1): boolean {
    return this.#fullAfter(now, tokens) !== undefined;
  }

  /** A full bucket is like a new one, and can be forgotten. */
  isFull(now: number): boolean {
    return this.#fullAt <= now;
  }

  #fullAfter(now: number, tokens: number): number | undefined {
    const tokenMs = second / this.#perSecond;
    const fullAt = Math.max(this.#fullAt, now) + tokens * tokenMs;
    return fullAt - now <= this.#burst * tokenMs + ROUNDING_MS ? fullAt : undefined;
  }
}

export type MessageRateOptions = Pick<
  SignalingOptions,
  "messageRate" | "messageBurst" | "maxRefusedMessages"
>;

/**
 * One connection's messages. Messages beyond the rate are refused; as each refusal costs a response, a client that
 * keeps sending loses its connection.
 */
export class MessageRate {
  readonly #options: MessageRateOptions;
  readonly #messages: TokenBucket;
  /** Created with the first refusal: most of the many connections never have one. */
  #refusals: TokenBucket | undefined;

  constructor(options: MessageRateOptions) {
    this.#options = options;
    this.#messages = new TokenBucket({ perSecond: options.messageRate, burst: options.messageBurst });
  }

  judge(now: number): "pass" | "refuse" | "close" {
    if (this.#messages.take(now)) return "pass";
    const { messageRate, maxRefusedMessages } = this.#options;
    this.#refusals ??= new TokenBucket({ perSecond: messageRate, burst: maxRefusedMessages });
    return this.#refusals.take(now) ? "refuse" : "close";
  }
}

/** What all connections of one key, an address or a token holder, may do together. */
interface AllowanceLimits {
  /** Connections that are open at a time. */
  readonly connections: number;
  readonly newConnections: Rate;
  readonly messages: Rate;
  readonly scaleOf?: LimitScale;
}

interface Allowance {
  /** As of its last new connection, so that a message costs no look-up. */
  scale: number;
  connections: number;
  readonly newConnections: TokenBucket;
  readonly messages: TokenBucket;
}

type TooMany = Extract<
  SignalErrorCode,
  "too-many-connections-from-address" | "too-many-connections-with-token"
>;
export type ConnectRefusal = TooMany | "connecting-too-fast";

/** How many keys without a connection are remembered. */
const MAX_IDLE_KEYS = 20_000;

/**
 * Limits that connections share by key. A key is remembered while it has a connection, and afterwards until its
 * buckets are full again. At most `maxIdleKeys` keys wait for that. Beyond it the one that left first is forgotten,
 * and finds full buckets when it returns; a client that can connect from enough keys to cause this has as many full
 * buckets anyway.
 */
export class Allowances {
  readonly #limits: AllowanceLimits;
  readonly #tooMany: TooMany;
  readonly #maxIdleKeys: number;
  readonly #active = new Map<string, Allowance>();
  /** In the order in which their last connections closed. */
  readonly #idle = new Map<string, Allowance>();

  constructor(limits: AllowanceLimits, tooMany: TooMany, maxIdleKeys = MAX_IDLE_KEYS) {
    this.#limits = limits;
    this.#tooMany = tooMany;
    this.#maxIdleKeys = maxIdleKeys;
  }

  /** Keys in memory. */
  get keys(): number {
    return this.#active.size + this.#idle.size;
  }

  /** Why one more connection of this key is too many; undefined when it is not. Counts nothing. */
  refusal(key: string, now: number): ConnectRefusal | undefined {
    const allowance = this.#active.get(key) ?? this.#idle.get(key);
    if (allowance === undefined) return undefined;
    const scale = this.#limits.scaleOf?.(key) ?? 1;
    if (allowance.connections >= Math.round(this.#limits.connections * scale)) return this.#tooMany;
    return allowance.newConnections.has(now, 1 / scale) ? undefined : "connecting-too-fast";
  }

  /** Counts one more connection. */
  add(key: string, now: number): void {
    const allowance = this.#active.get(key) ?? this.#idle.get(key) ?? this.#create();
    this.#idle.delete(key);
    this.#active.set(key, allowance);
    allowance.connections += 1;
    allowance.scale = this.#limits.scaleOf?.(key) ?? 1;
    allowance.newConnections.take(now, 1 / allowance.scale);
  }

  /** Counts one more connection, or returns why it is refused. */
  enter(key: string, now: number): ConnectRefusal | undefined {
    const refusal = this.refusal(key, now);
    if (refusal === undefined) this.add(key, now);
    return refusal;
  }

  exit(key: string, now: number): void {
    const allowance = this.#active.get(key);
    if (allowance === undefined) return;
    allowance.connections -= 1;
    if (allowance.connections > 0) return;
    this.#active.delete(key);
    if (isFull(allowance, now)) return;
    this.#idle.set(key, allowance);
    const [oldest] = this.#idle.keys();
    if (this.#idle.size > this.#maxIdleKeys && oldest !== undefined) this.#idle.delete(oldest);
  }

  /** Takes one message from what the key's connections share; false when none is left. */
  message(key: string, now: number): boolean {
    const allowance = this.#active.get(key);
    return allowance?.messages.take(now, 1 / allowance.scale) ?? true;
  }

  /** Forgets keys whose buckets are full again. */
  sweep(now: number): void {
    for (const [key, allowance] of this.#idle) if (isFull(allowance, now)) this.#idle.delete(key);
  }

  #create(): Allowance {
    const { newConnections, messages } = this.#limits;
    return {
      scale: 1,
      connections: 0,
      newConnections: new TokenBucket(newConnections),
      messages: new TokenBucket(messages),
    };
  }
}

function isFull({ newConnections, messages }: Allowance, now: number): boolean {
  return newConnections.isFull(now) && messages.isFull(now);
}

export type AllowanceOptions = Pick<
  SignalingOptions,
  | "maxConnectionsPerAddress"
  | "maxConnectionsPerToken"
  | "addressConnectRate"
  | "addressConnectBurst"
  | "addressMessageRate"
  | "addressMessageBurst"
>;

/** What the connections of one address share. */
export function addressAllowances(options: AllowanceOptions, scaleOf = UNSCALED): Allowances {
  return new Allowances(
    { ...limitsOf(options, options.maxConnectionsPerAddress), scaleOf },
    "too-many-connections-from-address",
  );
}

/** What the connections of one token holder share, wherever they come from. The rates are those of an address. */
export function tokenAllowances(options: AllowanceOptions): Allowances {
  return new Allowances(limitsOf(options, options.maxConnectionsPerToken), "too-many-connections-with-token");
}

function limitsOf(options: AllowanceOptions, connections: number): AllowanceLimits {
  return {
    connections,
    newConnections: { perSecond: options.addressConnectRate, burst: options.addressConnectBurst },
    messages: { perSecond: options.addressMessageRate, burst: options.addressMessageBurst },
  };
}

/** How many addresses are remembered. */
const MAX_ADDRESSES = 10_000;

/** A token bucket for each address: for the origin fetches that it causes, or for what it reports. */
export class FetchAllowance {
  readonly #rate: Rate;
  readonly #scaleOf: LimitScale;
  readonly #buckets = new Map<string, TokenBucket>();
  #sweptAt = Number.NEGATIVE_INFINITY;

  constructor(rate: Rate, scaleOf = UNSCALED) {
    this.#scaleOf = scaleOf;
    this.#rate = rate;
  }

  get addresses(): number {
    return this.#buckets.size;
  }

  /** Takes this many fetches; takes none and returns false when there are fewer. */
  take(address: string, fetches: number, now: number): boolean {
    if (fetches === 0) return true;
    const known = this.#buckets.get(address);
    const bucket = known ?? new TokenBucket(this.#rate);
    if (!bucket.take(now, fetches / this.#scaleOf(address))) return false;
    if (!known) {
      this.#evict(now);
      this.#buckets.set(address, bucket);
    }
    return true;
  }

  /** Forgets addresses whose buckets are full again. */
  sweep(now: number): void {
    this.#sweptAt = now;
    for (const [address, bucket] of this.#buckets) if (bucket.isFull(now)) this.#buckets.delete(address);
  }

  /**
   * Forgets addresses whose buckets are full again, and the oldest one when there are still too many. The search for
   * full buckets runs at most once a second, so that a client with very many addresses costs little time.
   */
  #evict(now: number): void {
    if (this.#buckets.size < MAX_ADDRESSES) return;
    if (now - this.#sweptAt >= second) this.sweep(now);
    const [oldest] = this.#buckets.keys();
    if (this.#buckets.size >= MAX_ADDRESSES && oldest !== undefined) this.#buckets.delete(oldest);
  }
}

/** So many times a minute, or in one burst, for each address and for each token holder. */
export class MinuteAllowance {
  readonly #addresses: FetchAllowance;
  readonly #holders: FetchAllowance;

  constructor(perMinute: number, scaleOf: LimitScale) {
    const rate = { perSecond: perMinute / (minute / second), burst: perMinute };
    this.#addresses = new FetchAllowance(rate, scaleOf);
    this.#holders = new FetchAllowance(rate);
  }

  take({ address, permissions: { holder } }: Caller, now: number): boolean {
    return (
      this.#addresses.take(address, 1, now) && (holder === undefined || this.#holders.take(holder, 1, now))
    );
  }

  sweep(now: number): void {
    this.#addresses.sweep(now);
    this.#holders.sweep(now);
  }
}
