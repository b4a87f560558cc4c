import { lastOf } from "../base/compat.ts";
import { dropOldest } from "../base/drop-oldest.ts";
import { RivuletError } from "../base/errors.ts";
import { mediaTypeOf } from "../base/http.ts";
import { isInstance } from "../base/realms.ts";
import type { IpfsAccess } from "../client/extension.ts";
import type { ManifestIndex } from "../client/manifest/manifest-index.ts";
import { type ByteRange, planResponse, respond, unsatisfiable } from "../client/response.ts";
import { HASH_BYTES } from "../content/limits.ts";
import { formatManifest, type Resource } from "../content/manifest.ts";
import { matchesPieceHash } from "../content/piece-hash.ts";
import { throwIfAborted } from "../platform/abort.ts";
import { webCryptoSha256 } from "../platform/crypto.ts";
import type { Origin } from "../platform/origin/port.ts";
import { abortable } from "../platform/timers.ts";
import { checkAddress, spellingsOf } from "./address.ts";
import { Blocks } from "./blocks.ts";
import { leafCid } from "./cid.ts";
import { readFile } from "./file-reader.ts";
import { BLOCK_MISSING, checkGateways, type GatewayParts, Gateways } from "./gateways.ts";
import { manifestOf } from "./listing.ts";
import { lookAhead } from "./look-ahead.ts";
import { resolve } from "./resolve.ts";
import type { LoadNode } from "./unixfs.ts";

export { VERSION as version } from "../base/version.ts";

/*
 * A gateway is not trusted as a site's origin is. So files are known by their `ipfs:` URLs only, which no browser can
 * load: wherever a request is left to the browser, it fails instead of bringing unverified bytes.
 */

const KEPT_MANIFESTS = 4;
/** Each piece is a request of its own, so the next ones are prefetched. */
const CONCURRENT_PIECES = 3;

/** What a page gets from its gateways: a CID's manifest, pieces for the engine, and files without the engine. */
export class Ipfs implements IpfsAccess {
  readonly #blocks: Blocks;
  readonly #problem: (error: RivuletError) => void;
  readonly #hasher = webCryptoSha256();
  /** Each new tab has the manifest loaded again, and that of a CID never changes. */
  readonly #manifests = new Map<string, string>();
  #isFailureReported = false;

  /** @throws RivuletError `bad-option`, `insecure-context`. */
  constructor(
    gateways: unknown,
    page: { readonly pageUrl: string; readonly fetch?: GatewayParts["fetch"] },
    problem: (error: RivuletError) => void,
  ) {
    const urls = checkGateways(gateways, "`gateways` (data-gateways)", page.pageUrl);
    this.#blocks = new Blocks(
      new Gateways({ urls, fetch: page.fetch ?? fetch, hasher: this.#hasher, problem }),
    );
    this.#problem = problem;
  }

  /** Replaces the `fetch` of the manifest `ipfs://CID`. It takes no signal: each block has its own time limit. */
  readonly manifest = async (url: string): Promise<Response> => {
    try {
      const load: LoadNode = (cid) => this.#blocks.node(cid);
      const source = { load, hasher: this.#hasher, problem: this.#problem };
      const text = this.#manifests.get(url) ?? formatManifest(await manifestOf(checkAddress(url), source));
      this.#manifests.set(url, text);
      dropOldest(this.#manifests, KEPT_MANIFESTS);
      return new Response(text);
    } catch (cause) {
      throw isFailure(cause) ? new RivuletError("manifest-unreachable", cause.message, { cause }) : cause;
    }
  };

  /** The other URLs of a manifest's base. */
  readonly spellings = spellingsOf;

  /** The gateways as the origin of what a manifest lists. */
  origin(manifest: Pick<ManifestIndex, "find" | "resource">): Origin {
    return {
      fetch: async ({ url, start, end, signal, onAnswer, onBytes }) => {
        const index = manifest.find(url);
        if (index === undefined)
          throw new RivuletError("origin-failed", `${url} is not in the manifest.`, { cause: 404 });
        const resource = manifest.resource(index);
        // Now, because a block is whole when it comes: measured from then on, the bandwidth would seem infinite.
        onAnswer({ kind: end === undefined ? "whole" : "range" });
        const pieces = this.#pieces(resource, { start, end: end ?? resource.sizeBytes }, signal);
        for await (const bytes of lookAhead(pieces, CONCURRENT_PIECES)) await onBytes(bytes);
      },
    };
  }

  /**
   * Replaces the page's own `fetch` of an `ipfs:` URL, where the engine does not handle it.
   * @throws the signal's reason, or a RivuletError.
   */
  async fetch(input: RequestInfo | URL, init?: RequestInit): Promise<Response> {
    const { url, method, headers, integrity } = new Request(input, init);
    // The new Request's own signal may stop following once the Request is collected.
    const signal = init?.signal ?? (isInstance(input, Request) ? input.signal : undefined);
    throwIfAborted(signal);
    if (integrity || (method !== "GET" && method !== "HEAD"))
      throw new RivuletError(
        "bad-option",
        "An ipfs: URL takes GET or HEAD, and no `integrity`: its CID is checked.",
      );
    const address = checkAddress(url);
    const ended = new AbortController();
    const end = (): void => {
      signal?.removeEventListener("abort", end);
      ended.abort();
    };
    signal?.addEventListener("abort", end);
    const load: LoadNode = (cid) => this.#blocks.node(cid, { signal: ended.signal });
    const step = <Result>(promise: Promise<Result>): Promise<Result> =>
      abortable(promise, signal).catch((error: unknown) => {
        end();
        throw this.#reported(error);
      });

    const found = await step(resolve(address, load));
    if (found?.node.type !== "file") {
      end();
      return new Response(null, { status: 404, statusText: "Not Found" });
    }
    const { cid, node } = found;
    const mediaType = mediaTypeOf(lastOf(address.segments) ?? "");
    const described = { sizeBytes: node.sizeBytes, mediaType, root: cid.multihash.digest };
    const plan = planResponse(described, headers.get("range"));
    if (!plan) {
      end();
      return unsatisfiable(described, url);
    }
    const parts = readFile(node, method === "GET" ? plan.range : { start: 0, end: 0 }, load);
    let first: IteratorResult<Uint8Array> | undefined = await step(parts.next());
    const body = new ReadableStream<Uint8Array>(
      {
        async pull(controller) {
          throwIfAborted(signal);
          const { done, value } = first ?? (await step(parts.next()));
          first = undefined;
          if (!done) return controller.enqueue(value);
          end();
          controller.close();
        },
        cancel: end,
      },
      { highWaterMark: 0 },
    );
    return respond(body, plan, { url });
  }

  /** Requests each piece of a range when it is iterated to. */
  *#pieces(
    resource: Resource,
    { start, end }: ByteRange,
    signal: AbortSignal,
  ): Generator<Promise<Uint8Array>> {
    const { pieceBytes } = resource;
    for (let offset = start - (start % pieceBytes); offset < end; offset += pieceBytes)
      yield this.#piece(resource, offset / pieceBytes, signal).then((bytes) =>
        bytes.slice(Math.max(0, start - offset), end - offset),
      );
  }

  async #piece(resource: Resource, index: number, signal: AbortSignal): Promise<Uint8Array> {
    const { path, hashes, pieceBytes, sizeBytes, dagPb } = resource;
    const hash = hashes.subarray(index * HASH_BYTES, (index + 1) * HASH_BYTES);
    const node = await this.#blocks.node(leafCid(hash, dagPb), { signal, isPiece: true }).catch((error) => {
      throw this.#reported(error);
    });
    const bytes = node.type === "file" && node.parts.length === 0 ? node.data : undefined;
    const fits = bytes?.length === Math.min(pieceBytes, sizeBytes - index * pieceBytes);
    if (bytes && fits && (!dagPb || (await matchesPieceHash(bytes, { hash, dagPb }, this.#hasher))))
      return bytes;
    // A listing goes by size hints. Either error passes the request to `fetch`, which does not.
    const message = `The CID gives a wrong size for a block of "/${path}". Import it again.`;
    if (sizeBytes > pieceBytes) throw new RivuletError("stale-manifest", message);
    // No `problem` for the page: a listing guesses that small entries are files.
    throw new RivuletError("origin-failed", message, { cause: BLOCK_MISSING });
  }

  /** Peers may hide from the page that all its gateways fail. */
  #reported(error: unknown): unknown {
    if (isFailure(error) && !this.#isFailureReported) {
      this.#isFailureReported = true;
      this.#problem(error);
    }
    return error;
  }
}

function isFailure(error: unknown): error is RivuletError {
  return error instanceof RivuletError && error.code === "origin-failed";
}
