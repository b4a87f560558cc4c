import { setTimeout as sleep } from "node:timers/promises";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { loadManifestIndex, ManifestIndex, servedResources } from "../../client/manifest/manifest-index.ts";
import { downloadManifest, type ManifestFile } from "../../client/manifest/manifest-loader.ts";
import { MAX_MANIFEST_BYTES } from "../../content/limits.ts";
import type { FileHashes } from "../../content/manifest.ts";
import { type ManifestPart, partPath } from "../../content/manifest-parts.ts";
import { sha256 } from "../../platform/node/peer-platform.ts";
import { bounded } from "./bounded.ts";
import { fail, stop, warning } from "./checklist.ts";
import { type HttpResponse, missingAs, serverError } from "./http-client.ts";
import { originRefused } from "./refusals.ts";
import type { Setup } from "./tag.ts";

export interface ListedFile extends FileHashes {
  readonly url: URL;
  /** False if the page's options leave it to the browser. */
  readonly isServed: boolean;
}

export interface SiteManifest {
  readonly response: HttpResponse;
  readonly index: ManifestIndex;
  /** The index, and those of its parts that were loaded. */
  readonly lists: readonly ManifestIndex[];
  readonly files: readonly ListedFile[];
  /** The file that each URL names, by the page's rules of URL matching. */
  find(urls: readonly string[]): (ListedFile | undefined)[];
}

const SIGNATURE_HEADER = "rivulet-signature";
const MAX_PARTS = 4;
const ATTEMPTS = 4;

/** Loads a manifest or a segment list, and waits a little for a manifest service that is still hashing. */
export async function fetchHashes({ visitor, options, token, hasTagOptions }: Setup, url: URL, what: string) {
  // A tag sends its token to the manifest service only with `authHeaders`.
  const hasLogin = options.signal && token && (options.authHeaders || !hasTagOptions);
  const origin = hasLogin && new URL(options.signal.replace(/^ws/, "http")).origin;
  const login = origin ? { origin, authorization: `Bearer ${token}` } : undefined;
  const reads = options.manifestKey && SIGNATURE_HEADER;
  for (let attempt = 1; ; attempt++) {
    const response = await visitor.fetch(url, { what, login, maxBytes: MAX_MANIFEST_BYTES + 1, reads });
    const { code, message = "" } = response.status === 200 ? {} : serverError(response.body);
    if (options.manifestKey && !missingAs(response)) await verifySignature(response, options.manifestKey);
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
          : "See that code in docs/reference/errors.md.",
        code.startsWith("token-") ? `token ${url.host}` : undefined,
      );
  }
}

/** A response for the page's own loader, which checks format and signature. */
function asManifestFile({ url, body, headers }: HttpResponse, key?: string): ManifestFile {
  const fetch = async () => new Response(new Uint8Array(body), { headers });
  return { url: url.href, hasher: sha256, key, fetch };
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
  const index = await loadManifestIndex(asManifestFile(response));
  const { parts } = index;
  const spread = [0, parts.length - 1, parts.length >> 1].map((at) => parts[at]);
  const chosen = new Set([...wanted.map((url) => index.partFor(url)), ...spread]);
  const loadPart = async ({ id }: ManifestPart) => {
    const url = new URL(partPath(id), index.url);
    const part = await setup.visitor.fetch(url, { what: "the manifest", maxBytes: MAX_MANIFEST_BYTES >> 4 });
    if (missingAs(part))
      fail(`The manifest's part ${url} is missing.`, "Upload the folder rivulet-parts with the manifest.");
    if (Buffer.from(await sha256(part.body)).toString("hex") !== id)
      fail(`${url} does not have the hash that its name says.`, "Serve the parts byte for byte.");
    return loadManifestIndex(asManifestFile(part), undefined, { index });
  };
  const loaded = [...chosen].filter((part) => part !== undefined).slice(0, MAX_PARTS);
  const lists = [index, ...(await Promise.all(loaded.map(loadPart)))];
  const serves = servedResources(setup.options);
  const files = lists.flatMap((list) =>
    list.served().map(([key, at]) => {
      const file = list.resource(at);
      return { ...file, url: new URL(list.listedUrl(at)), isServed: serves(key, file.sizeBytes) };
    }),
  );
  return { response, index, lists, files, find: matcherOf(setup, lists, files) };
}

function verifySignature(response: HttpResponse, key: string): Promise<unknown> {
  const { url, headers } = response;
  return downloadManifest(asManifestFile(response, key)).catch((error) => {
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
  });
}

function matcherOf(
  { options, visitor }: Setup,
  lists: readonly ManifestIndex[],
  files: readonly ListedFile[],
) {
  const match = <T>(work: () => T) =>
    options.ignorePath.length > 0
      ? bounded(work, visitor.http.timeoutMs, "Matching data-ignore-path")
      : work();
  const matchers = lists.map(({ content, geometry, base }) =>
    match(() => new ManifestIndex({ content, geometry, base, hasher: sha256, urls: options })),
  );
  const byUrl = new Map(files.map((file) => [file.url.href, file]));
  const findIn = (list: ManifestIndex, url: string) => {
    const at = list.findMedia(url);
    return at === undefined ? undefined : byUrl.get(list.listedUrl(at));
  };
  return (urls: readonly string[]) =>
    match(() => urls.map((url) => matchers.map((list) => findIn(list, url)).find(Boolean)));
}
