import { setTimeout as sleep } from "node:timers/promises";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { loadManifestIndex, ManifestIndex } from "../../client/manifest/manifest-index.ts";
import type { ManifestFile } from "../../client/manifest/manifest-loader.ts";
import { MAX_MANIFEST_BYTES } from "../../content/limits.ts";
import { type ManifestPart, partPath } from "../../content/manifest-parts.ts";
import { sha256 } from "../../platform/node/peer-platform.ts";
import { bounded } from "./bounded.ts";
import { type Finding, fail, failed, stop, warning } from "./checklist.ts";
import { type HttpResponse, isHtml, serverError } from "./http-client.ts";
import type { Setup } from "./tag.ts";
import type { VisitorRequest } from "./visitor.ts";

export interface SiteManifest {
  readonly response: HttpResponse;
  readonly index: ManifestIndex;
  /** The index, and those of its parts that were loaded. */
  readonly lists: readonly ManifestIndex[];
}

const SIGNATURE_HEADER = "rivulet-signature";
const MAX_PARTS = 4;
const ATTEMPTS = 4;

/** Loads a manifest or a segment list, and waits a little for a manifest service that is still hashing. */
export async function fetchHashes({ visitor, options }: Setup, url: URL, request: VisitorRequest) {
  const reads = options.manifestKey && SIGNATURE_HEADER;
  for (let attempt = 1; ; attempt++) {
    const response = await visitor.fetch(url, { ...request, maxBytes: MAX_MANIFEST_BYTES + 1, reads });
    const { code, message = "" } = response.status === 200 ? {} : serverError(response.body);
    if (code === undefined || code === "not-found") return response;
    if (code === "manifest-preparing" && attempt < ATTEMPTS) await sleep(second);
    else if (code === "manifest-preparing")
      stop(warning("The manifest service is still hashing the files.", "Check again in a minute."));
    else if (code === "origin-not-allowed") stop(originRefused(url, visitor.page.url));
    else
      fail(
        `The manifest service refused (${code}). ${message}`.trim(),
        code.startsWith("token-")
          ? "Pass a valid --token. Pages send theirs only with authHeaders."
          : "See that code in docs/errors.md.",
        code.startsWith("token-") ? `token ${url.host}` : undefined,
      );
  }
}

export function originRefused(server: URL, page: URL): Finding {
  return failed(
    `The signaling server refuses pages of ${page.origin}.`,
    `Start it with --allow-origin ${page.origin}`,
    `origin ${server.host}`,
  );
}

/** A response for the page's own loader, which checks format and signature. */
export function asManifestFile({ url, body, headers }: HttpResponse, key: string | undefined): ManifestFile {
  return {
    url: url.href,
    hasher: sha256,
    key,
    fetch: async () => new Response(new Uint8Array(body), { headers }),
  };
}

/**
 * @param wanted URLs whose parts are loaded first, if the manifest is split
 * @throws Stop, or RivuletError for a malformed manifest.
 */
export async function readManifest(
  setup: Setup,
  response: HttpResponse,
  wanted: readonly string[],
): Promise<SiteManifest> {
  const file = asManifestFile(response, setup.options.manifestKey);
  const index = await loadManifestIndex(file).catch(explainSignature(response));
  const { parts } = index;
  const spread = [0, parts.length - 1, parts.length >> 1].map((at) => parts[at]);
  const chosen = new Set([...wanted.map((url) => index.partFor(url)), ...spread]);
  const loadPart = async ({ id }: ManifestPart) => {
    const url = new URL(partPath(id), index.url);
    const part = await setup.visitor.fetch(url, { what: "the manifest", maxBytes: MAX_MANIFEST_BYTES >> 4 });
    if (part.status !== 200 || isHtml(part))
      fail(`The manifest's part ${url} is missing.`, "Upload the folder rivulet-parts with the manifest.");
    if (Buffer.from(await sha256(part.body)).toString("hex") !== id)
      fail(`${url} does not have the hash that its name says.`, "Serve the parts byte for byte.");
    return loadManifestIndex(asManifestFile(part, undefined), undefined, { index });
  };
  const loaded = [...chosen].filter((part) => part !== undefined).slice(0, MAX_PARTS);
  return { response, index, lists: [index, ...(await Promise.all(loaded.map(loadPart)))] };
}

/** Handles an error of the page's loader. */
export function explainSignature({ url, headers }: HttpResponse): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof RivuletError) || error.code !== "manifest-untrusted") throw error;
    if (headers.has(SIGNATURE_HEADER))
      fail(
        `${url} is not signed with the page's manifest key.`,
        "Set data-manifest-key to the x of the service's /manifest-key, and keep that key with --manifest-key-file.",
        "signature",
      );
    fail(
      `The page has a manifest key, but ${url} has no ${SIGNATURE_HEADER} header.`,
      "Let your proxy pass that header on. For a static manifest, remove data-manifest-key.",
      "signature",
    );
  };
}

/** Where each URL is listed, by the page's rules of URL matching. */
export function findListed({ options, visitor }: Setup, { lists }: SiteManifest, urls: readonly string[]) {
  const find = () => {
    const matchers = lists.map(
      ({ content, geometry, base }) =>
        new ManifestIndex({ content, geometry, base, hasher: sha256, urls: options }),
    );
    return urls.map((url) =>
      matchers
        .flatMap((list) => {
          const resource = list.findMedia(url);
          return resource === undefined ? [] : { list, resource };
        })
        .at(0),
    );
  };
  if (options.ignorePath.length === 0) return find();
  return bounded(find, visitor.http.timeoutMs, "Matching URLs with data-ignore-path");
}
