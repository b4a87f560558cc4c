import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { parseSegmentList, type SegmentList } from "#sdk/content/segment-list.ts";
import { type NamedSegment, placeOf, type SegmentQuery } from "#sdk/content/segment-query.ts";
import { withoutSession } from "#sdk/content/stream-urls.ts";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import type { ManifestOptions } from "#signaling/config/options.ts";
import { canonicalizer } from "#signaling/services/manifests/common/naming.ts";
import { ManifestService } from "#signaling/services/manifests/service.ts";
import { codeOf, HandClock, mediaPlaylist, serve } from "./manifest-stage.ts";

/** The body of a URL, or its status. `undefined` is a 404. */
export type Site = (url: URL) => string | number | undefined | Promise<string>;

export interface CdnOptions {
  /** Default: a hash of the body. */
  readonly etagOf?: (body: string, url: URL) => string | undefined;
  readonly ignoresRange?: boolean;
}

/** An origin whose files are computed, so that a title may have any length. */
export async function cdn(t: TestContext, site: Site, { etagOf = hashOf, ignoresRange }: CdnOptions = {}) {
  const requests: { readonly url: string; readonly status: number; readonly method?: string }[] = [];
  const url = await serve(t, async (request, response: ServerResponse) => {
    const wanted = new URL(request.url ?? "", url);
    const body = (await site(wanted)) ?? 404;
    const send = (status: number, text = "") => {
      requests.push({ url: request.url ?? "", status, ...(request.method === "HEAD" && { method: "HEAD" }) });
      response.writeHead(status, { "content-length": text.length }).end(text);
    };
    if (typeof body === "number") return send(body);
    const etag = etagOf(body, wanted);
    if (etag) response.setHeader("etag", `"${etag}"`);
    if (etag && request.headers["if-none-match"] === `"${etag}"`) return send(304);
    const [, first, last] = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? "") ?? [];
    if (ignoresRange || first === undefined) return send(200, body);
    response.setHeader("content-range", `bytes ${first}-${last}/${body.length}`);
    send(206, body.slice(Number(first), Number(last) + 1));
  });
  const requested = (isWanted: (path: string, status: number) => boolean) =>
    requests
      .filter(({ method }) => !method)
      .map(({ url, status }) => ({ path: url.replace(/\?.*/, ""), status }))
      .flatMap(({ path, status }) => (isWanted(path, status) ? [path] : []))
      .sort();
  const isPlaylist = (path: string) => /\.(m3u8|mpd)$/.test(path);
  return {
    url,
    requests,
    /** The paths of the segments whose bytes were sent, sorted. */
    downloads: () => requested((path, status) => !isPlaylist(path) && status < 300),
    playlists: () => requested(isPlaylist),
  };
}

export function hashOf(bytes: string | Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}

/** A media playlist of the type VOD, in segments of 4 s. */
export function vod(count: number, nameOf: (n: number) => string = (n) => `${n}.ts`, head = ""): string {
  const names = Array.from({ length: count }, (_, n) => nameOf(n));
  return mediaPlaylist(names, { head: `#EXT-X-PLAYLIST-TYPE:VOD\n${head}`, ended: true, targetSeconds: 4 });
}

export function multivariant(uris: readonly string[]): string {
  return `#EXTM3U\n${uris.map((uri, n) => `#EXT-X-STREAM-INF:BANDWIDTH=${n + 1}\n${uri}\n`).join("")}`;
}

/** A folder for hashes, which is removed when the test ends. */
export function storeFolder(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-digests-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** The paths of the segments from `from` up to `to`. */
export function paths(from: number, to: number, nameOf = (n: number) => `/${n}.ts`): string[] {
  return Array.from({ length: to - from }, (_, n) => nameOf(from + n));
}

type Wanted = readonly (string | NamedSegment)[];

type Naming = Partial<SegmentQuery> & {
  readonly address?: string;
  readonly page?: string;
  readonly playlist?: string;
};

/** A manifest service, and viewers who request segment lists of it. Paths are of the first origin. */
export async function titleStage(
  t: TestContext,
  origins: readonly string[],
  { originMap = [], ...options }: Partial<ManifestOptions> & { readonly originMap?: readonly string[] } = {},
) {
  const clock = new HandClock();
  const warnings: string[] = [];
  const service = await ManifestService.open({
    origins,
    originMap,
    pageOrigins: [],
    options: { ...DEFAULTS, manifestAllowPrivate: true, ...options },
    warn: (line) => void warnings.push(line),
    clock,
  });
  t.after(() => service.stop());
  const base = origins[0] ?? new URL(originMap[0]?.split("=")[0] ?? "").origin;
  const absolute = (url: string) => new URL(url, base).href;
  const get = (path: string, query: Record<string, string>, address = "192.0.2.1") =>
    service.respond({ method: "GET", path, query: `${new URLSearchParams(query)}`, headers: {}, address }) ??
    assert.fail("No path of the service.");
  const named = (wanted: Wanted) =>
    wanted.map((one) =>
      typeof one === "string" ? { url: absolute(one) } : { ...one, url: absolute(one.url) },
    );
  const placeOfUrl = (url: string) =>
    placeOf(withoutSession(canonicalizer({ ...DEFAULTS, ...options })(absolute(url))));
  const send = (
    wanted: Wanted,
    { address = "192.0.2.1", page, playlist = "/index.m3u8", ...query }: Naming = {},
  ) => {
    const fields = { viewer: "a", connected: true, waiting: true, loaded: [], ...query };
    return (
      service.respond({
        method: "POST",
        path: "/segments",
        query: `${new URLSearchParams({ playlist: absolute(playlist) })}`,
        headers: page ? { origin: page } : {},
        address,
        readBody: async () => JSON.stringify({ ...fields, wanted: named(wanted) }),
      }) ?? assert.fail("No path of the service.")
    );
  };
  /** Sends a `SegmentQuery` that reports enough savings to pay for its downloads. */
  const ask = (wanted: Wanted, naming: Naming = {}) => {
    const folders = new Set(named(wanted).map(({ url }) => placeOfUrl(url).folder));
    const loaded = [...folders].map((folder) => ({ folder, files: [], originBytes: 0, peerBytes: 1e6 }));
    return send(wanted, { loaded, ...naming });
  };
  const list = async (...given: Parameters<typeof ask>): Promise<SegmentList> => {
    const { status, body } = await ask(...given);
    assert.equal(status, 200, Buffer.from(body).toString());
    return parseSegmentList(Buffer.from(body).toString());
  };
  /** Sends a `SegmentQuery`. Returns each listed segment's first hash by its URL, or the status and code of a failure. */
  const post = async (...given: Parameters<typeof send>) => {
    const { status, body } = await send(...given);
    if (status !== 200) return `${status} ${codeOf(body)}`;
    const { segments } = parseSegmentList(Buffer.from(body).toString());
    return Object.fromEntries(
      segments.map(({ url, hashes }) => [url.replace(base, ""), Buffer.from(hashes).toString("hex")]),
    );
  };
  return {
    post,
    /** As `post`, once another viewer has requested the first segment, so that its download pays. */
    async postSecond(wanted: readonly string[], naming: Naming = {}) {
      const { folder, file } = placeOfUrl(wanted[0] ?? "");
      await post([], { viewer: "first", loaded: [{ folder, files: [file], originBytes: 0, peerBytes: 0 }] });
      return post(wanted, naming);
    },
    service,
    clock,
    warnings,
    get,
    ask,
    list,
    /** The listed URLs, without the first origin. */
    names: async (...given: Parameters<typeof ask>) =>
      (await list(...given)).segments.map(({ url }) => url.replace(base, "")),
    /** The hash of each listed segment that has one piece. */
    hashes: async (...given: Parameters<typeof ask>) =>
      (await list(...given)).segments.map(({ hashes }) => Buffer.from(hashes).toString("hex")),
    async failure(...given: Parameters<typeof ask>) {
      const { status, body } = await ask(...given);
      return status < 400 ? `${status}` : `${status} ${codeOf(body)}`;
    },
  };
}
