import { minute } from "@rivulet/sdk/protocol";
import { LRUCache } from "lru-cache";
import type { LimitScale } from "../../../admission/rate-limits.ts";
import type { ManifestOptions } from "../../../config/options.ts";
import type { Caller } from "../common/caller.ts";
import type { Clock } from "../common/clock.ts";
import { type Failure, failed } from "../common/failure.ts";
import type { AllowedOrigins } from "./allowed-origins.ts";
import { type Claim, OriginSlots } from "./fetch-slots.ts";
import type { OriginClient, OriginRequest, OriginResponse } from "./origin-client.ts";

/** How a fetch takes its turn. */
export interface Turn extends Omit<Claim, "addresses"> {
  readonly caller: Caller;
  /** See `Claim`. By default the caller alone waits. */
  readonly addresses?: ReadonlySet<string>;
  /** A live playlist has named it, or it is such a playlist. These have slots that no URL of a client's choice can take. */
  readonly isReserved?: boolean | undefined;
  /** Called with the number of bytes as they arrive. */
  readonly onBytes?: ((bytes: number) => void) | undefined;
}

interface OriginFetcherParts {
  readonly client: OriginClient;
  readonly origins: AllowedOrigins;
  readonly clock: Clock;
  readonly options: ManifestOptions;
  readonly scaleOf?: LimitScale | undefined;
}

/** Requests without a body are cheap, and each viewer with a signature causes one on joining. */
const LIGHT_PER_DOWNLOAD = 32;
const HOUR_MS = 60 * minute;
const MAX_ADDRESSES = 100_000;
const ALL = "all addresses";

/** Makes every read wait for a slot, and keeps it within the byte budgets. */
export class OriginFetcher {
  readonly #parts: OriginFetcherParts;
  readonly #downloads: OriginSlots;
  readonly #light: OriginSlots;
  /** By address: when its budget is whole again. Sizes are known only afterwards, so a budget can be overdrawn. */
  readonly #repaidAtMs = new LRUCache<string, number>({ maxSize: MAX_ADDRESSES, sizeCalculation: () => 1 });

  constructor(parts: OriginFetcherParts) {
    const { manifestConcurrentFetches: concurrent, manifestMaxQueuedFetches: queued } = parts.options;
    this.#parts = parts;
    this.#downloads = new OriginSlots({ concurrent, queued });
    this.#light = new OriginSlots({ concurrent: LIGHT_PER_DOWNLOAD * concurrent, queued });
  }

  get load(): { readonly fetchesRunning: number; readonly fetchesWaiting: number } {
    return {
      fetchesRunning: this.#downloads.running + this.#light.running,
      fetchesWaiting: this.#downloads.waiting + this.#light.waiting,
    };
  }

  /** An address has joined a queued fetch, which may start now. */
  advance(): void {
    for (const slots of [...this.#downloads.all, ...this.#light.all]) slots.advance();
  }

  /** Never rejects. */
  get(request: OriginRequest, turn: Turn): Promise<OriginResponse> {
    const { site, session } = turn.caller;
    const isLight = request.probe !== undefined || request.validators !== undefined;
    return this.run(request.url, { ...turn, isLight }, async (onBytes) => {
      // What is known can still be confirmed.
      const refusal = this.#refusal(turn.caller);
      const maxBytes = refusal ? 0 : request.maxBytes;
      const response = await this.#parts.client.get({ ...request, maxBytes, site, session, onBytes });
      return (response.type === "failed" && response.code === "resource-too-large" && refusal) || response;
    });
  }

  /**
   * For any read in place of a URL. `read` counts its bytes with the function that it gets. `isLocal`: they cost no
   * bandwidth, so only the address's budget applies, and a few addresses cannot spend that of all.
   */
  async run<Result>(
    url: URL,
    turn: Turn & { readonly isLight?: boolean; readonly isLocal?: boolean },
    read: (count: (bytes: number) => void) => Promise<Result>,
  ): Promise<Result | Failure> {
    const { options, origins, scaleOf } = this.#parts;
    const {
      caller,
      addresses = new Set([caller.address]),
      lane,
      isUrgent,
      isKnown,
      isLight,
      isLocal,
      onBytes,
    } = turn;
    const perAddress = options.manifestAddressBytesPerHour * (scaleOf?.(caller.address) ?? 1);
    const count = (bytes: number): void => {
      this.#spend(caller.address, bytes / perAddress);
      if (!isLocal) this.#spend(ALL, bytes / options.manifestBytesPerHour);
      onBytes?.(bytes);
    };
    const start = async () => (isLight ? undefined : this.#refusal(caller, isLocal)) ?? read(count);
    const slots = (isLight ? this.#light : this.#downloads).of(origins.sourceOf(url), turn.isReserved);
    return caller.charge() ?? slots.run(start, { addresses, lane, isUrgent, isKnown });
  }

  /** Set while a byte budget is used up. */
  #refusal({ address }: Caller, isLocal = false): Failure | undefined {
    const isSpent = (key: string) => (this.#repaidAtMs.get(key) ?? 0) >= this.#parts.clock.now() + HOUR_MS;
    if (!isLocal && isSpent(ALL))
      return failed(
        "too-many-bytes",
        "The service has read its bytes for this hour; see --manifest-bytes-per-hour.",
      );
    if (!isSpent(address)) return undefined;
    return failed(
      "too-many-bytes-from-address",
      "Requests from your address have caused too many downloads; see --manifest-address-bytes-per-hour.",
    );
  }

  #spend(key: string, hours: number): void {
    const since = Math.max(this.#parts.clock.now(), this.#repaidAtMs.get(key) ?? 0);
    this.#repaidAtMs.set(key, since + hours * HOUR_MS);
  }
}
