import { setTimeout as sleep } from "node:timers/promises";
import { second } from "../../base/time.ts";
import { loadManifestIndex, ManifestIndex } from "../../client/manifest/manifest-index.ts";
import { downloadManifest, type ManifestFile } from "../../client/manifest/manifest-loader.ts";
import { servedResources } from "../../client/manifest/served-resources.ts";
import { decodedUrl, isDecoded } from "../../content/decoded-files.ts";
import { MAX_MANIFEST_BYTES } from "../../content/limits.ts";
import type { FileHashes } from "../../content/manifest.ts";
import { type ManifestPart, partPath } from "../../content/manifest-parts.ts";
import { routeFinder } from "../../content/routes.ts";
import { choosePaths, DESKTOP } from "../../content/srcset.ts";
import { sha256 } from "../../platform/node/sha256.ts";
import { bounded } from "./bounded.ts";
import { fail, optional, Stop, skipped, stop, warning } from "./checklist.ts";
import { type HttpResponse, missingAs, serverError } from "./http-client.ts";
import { originRefused } from "./refusals.ts";
import type { Setup } from "./setup.ts";
import type { VisitorRequest } from "./visitor.ts";

export interface ListedFile extends FileHashes {
  readonly url: URL;
  readonly isPage: boolean;
  /** False if the page's options leave it to the browser. */
  readonly isServed: boolean;
  /** For a file that is stored compressed. */
  readonly decoded?: FileHashes;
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
export async function fetchHashes(
  { visitor, options, token, hasTagOptions }: Setup,
  url: URL,
  request: Pick<VisitorRequest, "what" | "body">,
) {
  // A tag sends its token to the manifest service only with `authHeaders`.
  const hasLogin = options.signal && token && (options.authHeaders || !hasTagOptions);
  const origin = hasLogin && new URL(options.signal.replace(/^ws/, "http")).origin;
  const login = origin ? { origin, authorization: `Bearer ${token}` } : undefined;
  const reads = options.manifestKey && SIGNATURE_HEADER;
  for (let attempt = 1; ; attempt++) {
    const response = await visitor.fetch(url, { ...request, login, maxBytes: MAX_MANIFEST_BYTES + 1, reads });
    const { code, message = "" } = response.status === 200 ? {} : serverError(response.body);
    if (options.manifestKey && response.isWhole && !missingAs(response))
      await verifySignature(response, options.manifestKey);
    if (code === undefined || code === "not-found") return response;
    if (code === "origin-not-allowed") stop(originRefused(url, visitor.page.url));
    const refused = `The manifest service refused (${code}). ${message}`.trim();
    if (code.startsWith("token-"))
      fail(refused, "Pass a valid --token. Pages send theirs only with authHeaders.", `token ${url.host}`);
    if (code === "resource-excluded") stop(skipped(message));
    if (code !== "manifest-preparing") fail(refused, "See that code in docs/reference/errors.md.");
    if (attempt === ATTEMPTS)
      stop(warning("The manifest service is still hashing.", "Check again in a minute."));
    await sleep(second);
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
  const mirrored = index.withSpellings(setup.options.mirrors);
  const chosen = new Set([...wanted.map((url) => mirrored.partFor(url)), ...spread]);
  const load = async (part: ManifestPart) =>
    loadManifestIndex(asManifestFile(await fetchPart(setup, index, part)), undefined, { index });
  const loaded = [...chosen].filter((part) => part !== undefined).slice(0, MAX_PARTS);
  const lists = [index, ...(await Promise.all(loaded.map(load)))];
  const serves = servedResources(setup.options);
  const files = lists.flatMap((list) =>
    list.served().flatMap(([key, at]) => {
      if (isDecoded(key)) return [];
      const decodedAt = list.find(decodedUrl(key));
      const file = {
        ...list.resource(at),
        ...(decodedAt !== undefined && { decoded: list.resource(decodedAt) }),
      };
      const isPage = /html/.test(file.mediaType ?? "") || /\.html?$/i.test(key);
      return { ...file, url: new URL(list.listedUrl(at)), isPage, isServed: serves(key, file.sizeBytes) };
    }),
  );
  return { response, index, lists, files, find: matcherOf(setup, lists, files) };
}

async function fetchPart({ visitor }: Setup, index: ManifestIndex, { id }: ManifestPart) {
  const url = new URL(partPath(id), index.url);
  const part = await visitor.fetch(url, { what: "the manifest", maxBytes: MAX_MANIFEST_BYTES >> 4 });
  if (missingAs(part))
    fail(`The manifest's part ${url} is missing.`, "Upload the folder rivulet-parts with the manifest.");
  if (Buffer.from(await sha256(part.body)).toString("hex") !== id)
    fail(`${url} does not have the hash that its name says.`, "Serve the parts byte for byte.");
  return part;
}

/** Looks up the URLs that a page loads on a desktop screen. */
export function routesOf(setup: Setup, { index }: SiteManifest) {
  const tables = new Map<string, unknown>();
  const find = routeFinder(index.routes, async (part) => {
    if (!tables.has(part.id) && tables.size < MAX_PARTS)
      tables.set(part.id, JSON.parse((await fetchPart(setup, index, part)).body.toString()));
    return tables.get(part.id);
  });
  const { folder } = index;
  return async (url: string, kind: "files" | "guesses" = "files"): Promise<string[]> => {
    try {
      const route = `${url}/`.startsWith(folder) ? await find(url.slice(folder.length)) : undefined;
      return choosePaths(route?.[kind] ?? [], DESKTOP).map((path) => folder + path);
    } catch (error) {
      if (error instanceof Stop) throw error;
      return fail("The manifest's routes are malformed.", "Generate the manifest again.");
    }
  };
}

async function verifySignature(response: HttpResponse, key: string): Promise<void> {
  if (await optional(downloadManifest(asManifestFile(response, key)))) return;
  const [what, fix] = response.headers.has(SIGNATURE_HEADER)
    ? [
        "is not signed with it",
        "Use the x of the service's /manifest-key, and keep it with --manifest-key-file.",
      ]
    : [`has no ${SIGNATURE_HEADER} header`, "Let your proxy pass it on. A static manifest takes no key."];
  fail(`The page has a manifest key, but ${response.url} ${what}.`, fix, "signature");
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
