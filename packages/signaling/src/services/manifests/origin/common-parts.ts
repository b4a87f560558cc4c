import type { ManifestOptions } from "../../../config/options.ts";
import type { Caches } from "../common/cache.ts";
import type { Clock } from "../common/clock.ts";
import type { Problems } from "../common/problems.ts";
import type { ManifestSigner } from "../common/signer.ts";
import type { AllowedOrigins } from "./allowed-origins.ts";
import type { Credentials } from "./credentials.ts";
import type { OriginFetcher } from "./origin-fetcher.ts";

/** What `assemble` gives to all parts of the service. */
export interface CommonParts {
  readonly options: ManifestOptions;
  readonly clock: Clock;
  /** See `canonicalizer`. */
  readonly canonical: (url: string) => string;
  /** The name under which all viewers' URLs of a segment are known: its canonical URL without a session id. */
  readonly nameOf: (url: string) => string;
  readonly signer: ManifestSigner;
  readonly origins: AllowedOrigins;
  readonly problems: Problems;
  readonly fetcher: OriginFetcher;
  readonly credentials?: Credentials;
}

export interface CachingParts extends CommonParts {
  readonly caches: Caches;
  /** For all caches of this part together. */
  readonly cacheBytes: number;
}
