import { ByteCache } from "../../../base/byte-cache.ts";
import { MIB } from "../../../base/bytes.ts";
import { RivuletError } from "../../../base/errors.ts";
import { HASH_BYTES } from "../../../content/limits.ts";
import { formatManifest, type Resource } from "../../../content/manifest.ts";
import { normalizePath } from "../../../content/url-path.ts";
import { webCryptoSha256 } from "../../../platform/crypto.ts";
import type { Origin } from "../../../platform/origin/port.ts";
import { abortable } from "../../../platform/timers.ts";
import { type ByteRange, planResponse, respond, unsatisfiable } from "../../responses/response.ts";
import { type Cid, rawCid } from "./blocks.ts";
import { checkGateways, Gateways } from "./gateways.ts";
import { type BlockSource, checkCid, findFile, manifestOf } from "./listing.ts";

export { VERSION as version } from "../../../base/version.ts";

/*
 * A gateway is not trusted as a site's origin is. So files are known by their `ipfs:` URLs only, which no browser can
 * load: wherever a request is left to the browser, it fails instead of bringing unverified bytes.
 */

const CACHED_NODES_BYTES = 4 * MIB;
/** Each piece is a request of its own, so the next ones are prefetched. */
const CONCURRENT_PIECES = 3;

/** The part of a manifest in use that an origin needs. */
interface Listed {
  find(url: string): number | undefined;
  resource(index: number): Resource;
}

/** What a page gets from its gateways: a CID's manifest, pieces for the engine, and files without the engine. */
export class Ipfs {
  readonly #gateways: Gateways;
  readonly #problem: (error: RivuletError) => void;
  readonly #hasher = webCryptoSha256();
  readonly #nodes = new ByteCache<Cid>(CACHED_NODES_BYTES);
  /** Each new tab has the manifest loaded again, and that of a CID never changes. */
  #manifestText: string | undefined;
  #isFailureReported = false;

  /** @throws RivuletError `bad-option`, `insecure-context`. */
  constructor(
    gateways: unknown,
    page: {
      readonly pageUrl: string;
      readonly fetch?: (url: string, init: RequestInit) => Promise<Response>;
    },
    problem: (error: RivuletError) => void,
  ) {
    const urls = checkGateways(gateways, "`gateways` (data-gateways)", page.pageUrl);
    this.#gateways = new Gateways({ urls, fetch: page.fetch ?? fetch, hasher: this.#hasher, problem });
    this.#problem = problem;
  }

  /** Replaces the `fetch` of the manifest `ipfs://CID`. It takes no signal: each block has its own time limit. */
  readonly manifest = async (url: string): Promise<Response> => {
    try {
      this.#manifestText ??= formatManifest(await manifestOf(checkCid(url), this.#source()));
      return new Response(this.#manifestText);
    } catch (cause) {
      throw isFailure(cause) ? new RivuletError("manifest-unreachable", cause.message, { cause }) : cause;
    }
  };

  /** The gateways as the origin of what a manifest lists. */
  origin(manifest: Listed): Origin {
    return {
      fetch: async ({ url, start, end, signal, onAnswer, onBytes }) => {
        const index = manifest.find(url);
        if (index === undefined)
          throw new RivuletError("origin-failed", `${url} is not in the manifest.`, { cause: 404 });
        const resource = manifest.resource(index);
        // Now, because a block is whole when it comes: measured from then on, the bandwidth would seem infinite.
        onAnswer({ kind: end === undefined ? "whole" : "range" });
        for await (const bytes of this.#read(resource, { start, end: end ?? resource.sizeBytes }, signal))
          await onBytes(bytes);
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
    const signal = init?.signal ?? (input instanceof Request ? input.signal : undefined);
    signal?.throwIfAborted();
    if (integrity || (method !== "GET" && method !== "HEAD"))
      throw new RivuletError(
        "bad-option",
        "An ipfs: URL takes GET or HEAD, and no `integrity`: its CID is checked.",
      );
    const [, cid = url, path = ""] = /^ipfs:\/\/([^/?#]*)\/?([^?#]*)/.exec(url) ?? [];
    const resource = await abortable(
      findFile(checkCid(cid), normalizePath(path), this.#source(signal)),
      signal,
    );
    if (!resource) return new Response(null, { status: 404, statusText: "Not Found" });
    const answer = planResponse(resource, headers.get("range"));
    if (!answer) return unsatisfiable(resource, url);
    const parts = this.#read(resource, method === "GET" ? answer.range : { start: 0, end: 0 }, signal);
    let first: IteratorResult<Uint8Array> | undefined = await abortable(parts.next(), signal);
    const body = new ReadableStream<Uint8Array>(
      {
        async pull(controller) {
          signal?.throwIfAborted();
          const { done, value } = first ?? (await abortable(parts.next(), signal));
          first = undefined;
          if (done) controller.close();
          else controller.enqueue(value);
        },
      },
      { highWaterMark: 0 },
    );
    return respond(body, answer, { url });
  }

  #source(signal?: AbortSignal): BlockSource {
    const block = async (cid: Cid): Promise<Uint8Array> => {
      const bytes = this.#nodes.get(cid) ?? (await this.#gateways.block(cid, signal));
      this.#nodes.put(cid, bytes);
      return bytes;
    };
    return { block, hasher: this.#hasher };
  }

  async *#read(
    resource: Resource,
    { start, end }: ByteRange,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array> {
    const { pieceBytes } = resource;
    const pending: Promise<Uint8Array>[] = [];
    let next = Math.floor(start / pieceBytes);
    for (let offset = next * pieceBytes; offset < end; offset += pieceBytes) {
      while (pending.length < CONCURRENT_PIECES && next * pieceBytes < end) {
        const piece = this.#piece(resource, next++, signal);
        // Nobody waits for it when an earlier one fails.
        piece.catch(() => undefined);
        pending.push(piece);
      }
      yield ((await pending.shift()) as Uint8Array).subarray(Math.max(0, start - offset), end - offset);
    }
  }

  async #piece(resource: Resource, index: number, signal?: AbortSignal): Promise<Uint8Array> {
    const { path, hashes, pieceBytes, sizeBytes } = resource;
    const cid = rawCid(hashes.subarray(index * HASH_BYTES, (index + 1) * HASH_BYTES));
    const block = await this.#gateways.block(cid, signal).catch((error: unknown) => {
      // Peers may hide from the page that all its gateways fail.
      if (isFailure(error) && !this.#isFailureReported) {
        this.#isFailureReported = true;
        this.#problem(error);
      }
      throw error;
    });
    if (block.length === Math.min(pieceBytes, sizeBytes - index * pieceBytes)) return block;
    throw new RivuletError(
      "manifest-malformed",
      `The CID gives a wrong size for "/${path}". Import it again.`,
    );
  }
}

function isFailure(error: unknown): error is RivuletError {
  return error instanceof RivuletError && error.code === "origin-failed";
}
