import type { IncomingHttpHeaders } from "node:http";
import type { SignalErrorCode } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "../config/options.ts";
import { PageOriginList } from "../config/page-origin.ts";
import { addressGroup, addressKey, TrustedProxies } from "./client-address.ts";
import type { Caller } from "./permissions.ts";
import {
  type AllowanceOptions,
  type Allowances,
  addressAllowances,
  type ConnectRefusal,
  tokenAllowances,
  UNSCALED,
} from "./rate-limits.ts";

export type AdmissionOptions = AllowanceOptions &
  Pick<SignalingOptions, "allowOrigins" | "trustProxy" | "regionHeader" | "maxConnections">;

/** Where a request for a WebSocket comes from. */
interface Arrival {
  /** Its rate-limit key; see `addressKey`. */
  readonly address: string;
  /** Callers of one group are near each other. */
  readonly group: string;
  /** The page's origin as its browser states it. A program states none, or any. */
  readonly origin: string | undefined;
}

/** The HTTP status and the protocol's error code for a refused upgrade. */
interface AdmissionRefusal {
  readonly status: 403 | 429 | 503;
  readonly code: SignalErrorCode;
}

type Protocol = "rivulet" | "webtorrent";

/** The longest region that is accepted as a group's name. */
const MAX_REGION_LENGTH = 64;

/**
 * Decides who may connect, and how much the clients of one address and of one token may do. Most refusals happen
 * before there is a WebSocket, and cost one HTTP response.
 */
export class Admission {
  readonly #options: AdmissionOptions;
  readonly #proxies: TrustedProxies;
  readonly #origins: PageOriginList;
  readonly #addresses: Allowances;
  readonly #tokenHolders: Allowances;
  #connections = 0;
  /** Once it is set, nobody may connect. */
  isDraining = false;

  /** @throws RivuletError `bad-option` for an entry of `trustProxy` that names no proxy. */
  constructor(options: AdmissionOptions, scaleOf = UNSCALED) {
    this.#options = options;
    this.#proxies = new TrustedProxies(options.trustProxy);
    this.#origins = new PageOriginList(options.allowOrigins);
    this.#addresses = addressAllowances(options, scaleOf);
    this.#tokenHolders = tokenAllowances(options);
  }

  get connections(): number {
    return this.#connections;
  }

  arrivalOf(remoteAddress: string | undefined, headers: IncomingHttpHeaders): Arrival {
    const forwarded = headers["x-forwarded-for"]?.toString();
    const { address, throughProxy } = this.#proxies.clientOf(remoteAddress, forwarded);
    const region = throughProxy ? this.#regionOf(headers) : undefined;
    return {
      address: addressKey(address),
      group: region ?? addressGroup(address),
      origin: headers.origin,
    };
  }

  /** Why this client may not connect; undefined when it may. Counts nothing. */
  refusal({ origin, address }: Arrival, protocol: Protocol, now: number): AdmissionRefusal | undefined {
    if (this.isDraining) return { status: 503, code: "draining" };
    if (!this.allowsOrigin(origin, protocol)) return { status: 403, code: "origin-not-allowed" };
    if (this.#connections >= this.#options.maxConnections) {
      return { status: 503, code: "too-many-connections" };
    }
    const code = this.#addresses.refusal(address, now);
    return code && { status: 429, code };
  }

  /** Counts one more connection of this address; each call needs one of `exit`. */
  enter(address: string, now: number): void {
    this.#connections += 1;
    this.#addresses.add(address, now);
  }

  exit(address: string, now: number): void {
    this.#connections -= 1;
    this.#addresses.exit(address, now);
  }

  /** Counts one more connection of this caller's token, or returns why it is refused. */
  enterWithToken({ permissions: { holder } }: Caller, now: number): ConnectRefusal | undefined {
    return holder === undefined ? undefined : this.#tokenHolders.enter(holder, now);
  }

  exitWithToken({ permissions: { holder } }: Caller, now: number): void {
    if (holder !== undefined) this.#tokenHolders.exit(holder, now);
  }

  /** Takes one message from what the caller's address and its token share; false when none is left. */
  message({ address, permissions: { holder } }: Caller, now: number): boolean {
    return (
      this.#addresses.message(address, now) &&
      (holder === undefined || this.#tokenHolders.message(holder, now))
    );
  }

  /** To be called about once a second: forgets what need not be remembered. */
  sweep(now: number): void {
    this.#addresses.sweep(now);
    this.#tokenHolders.sweep(now);
  }

  /**
   * Browsers always send an `Origin` (RFC 6455 §4.1), so a client without one is a program, such as `rivulet seed`, which
   * could as well forge one. The WebTorrent tracker still refuses those: it would be a public tracker for torrent clients.
   */
  allowsOrigin(origin: string | undefined, protocol: Protocol): boolean {
    if (this.#origins.isEmpty) return true;
    return origin === undefined ? protocol === "rivulet" : this.#origins.has(origin);
  }

  #regionOf(headers: IncomingHttpHeaders): string | undefined {
    const { regionHeader } = this.#options;
    const region = regionHeader === undefined ? undefined : headers[regionHeader.toLowerCase()];
    const text = region?.toString().trim() ?? "";
    return text === "" || text.length > MAX_REGION_LENGTH ? undefined : text;
  }
}
