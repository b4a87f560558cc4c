import type { RivuletError } from "../base/errors.ts";
import type { Origin } from "../platform/origin/port.ts";
import type { ManifestIndex } from "./manifest/manifest-index.ts";

/** Large features that few pages use. Each is a file of its own, `rivulet-NAME.js`, which loads on demand. */
export type ExtensionName = "chain" | "debug" | "ipfs" | "network" | "watched";

/**
 * Resolves with the exports of the feature's `index.ts`, whose type only the feature knows.
 * @throws RivuletError `unsupported-browser`, which says why the file did not load.
 */
export type LoadExtension = (name: ExtensionName) => Promise<unknown>;

/** What the core needs of a page's IPFS gateways. */
export interface IpfsAccess {
  fetch(input: RequestInfo | URL, init?: RequestInit): Promise<Response>;
  readonly manifest: (url: string) => Promise<Response>;
  readonly spellings: (base: string, manifestUrl: string) => string[];
  origin(manifest: Pick<ManifestIndex, "find" | "resource">): Origin;
}

/** The exports of `rivulet-ipfs.js`. */
export interface IpfsExtension {
  /** @throws RivuletError `bad-option`, `insecure-context`. */
  readonly Ipfs: new (
    gateways: unknown,
    page: { readonly pageUrl: string; readonly fetch?: IpfsAccess["fetch"] },
    problem: (error: RivuletError) => void,
  ) => IpfsAccess;
}
