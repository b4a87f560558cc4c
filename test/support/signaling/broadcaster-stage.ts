import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { setImmediate, setTimeout } from "node:timers/promises";
import { type Manifest, parseManifest } from "#sdk/content/manifest.ts";
import { parseSegmentList } from "#sdk/content/segment-list.ts";
import type { NamedSegment, SegmentQuery } from "#sdk/content/segment-query.ts";
import { EVERYTHING } from "#signaling/admission/permissions.ts";
import type { ManifestOptions } from "#signaling/config/options.ts";
import { mediaPlaylist, pathsOf, serve, stage } from "./manifest-stage.ts";

/** What the origin responds to a playlist's URL: its text, or a status. */
export type Playlists = (url: URL, edge: number) => string | number | undefined;

/** A media playlist of the `length` segments before `edge`. A discontinuity stands where the folder changes. */
export function sliding(
  edge: number,
  nameOf: (n: number) => string,
  { length = 4, ended = false, head = "" } = {},
): string {
  const sequence = Math.max(0, edge - length);
  const names = Array.from({ length: edge - sequence }, (_, at) => nameOf(sequence + at));
  const folderOf = (name = "") => name.replace(/[^/]*$/, "");
  const marked = names.map((name, at) =>
    at > 0 && folderOf(name) !== folderOf(names[at - 1]) ? `#EXT-X-DISCONTINUITY\n${name}` : name,
  );
  return mediaPlaylist(marked, { sequence, ended, head });
}

export function ladder(...uris: readonly string[]): string {
  return `#EXTM3U\n${uris.map((uri) => `#EXT-X-STREAM-INF:BANDWIDTH=1\n${uri}\n`).join("")}`;
}

/** A manifest service before an origin that writes a playlist for each request, and has every segment. One lasts 2 s. */
export async function broadcaster(
  t: TestContext,
  playlists: Playlists,
  given: {
    readonly options?: Partial<ManifestOptions>;
    readonly hasValidators?: boolean;
    readonly alsoAllowed?: readonly string[];
  } = {},
) {
  const air = { edge: 20, take: "first" };
  const log: { readonly url: string; readonly status: number }[] = [];
  const site = await serve(t, (request, response) => {
    const url = new URL(request.url ?? "", site);
    const found = playlists(url, air.edge) ?? `${air.take} take of a segment`.padEnd(64);
    const isPlaylist = typeof found === "string" && /^(#EXTM3U|<MPD)/.test(found);
    const etag =
      given.hasValidators === false || isPlaylist ? undefined : `"${String(found).replace(/\W/g, "")}"`;
    const [, first, last] = /(\d+)-(\d+)/.exec(request.headers.range ?? "") ?? [];
    const isSame = etag !== undefined && request.headers["if-none-match"] === etag;
    const status = typeof found === "number" ? found : isSame ? 304 : last ? 206 : 200;
    if (request.method === "GET") log.push({ url: request.url ?? "", status });
    response.writeHead(status, {
      ...(etag && { etag }),
      ...(isPlaylist && { "content-type": "application/vnd.apple.mpegurl" }),
      ...(status === 206 && { "content-range": `bytes ${first}-${last}/*` }),
    });
    response.end(
      status === 206 ? "\0".repeat(Number(last) + 1 - Number(first)) : status === 200 ? found : "",
    );
  });
  const live = await stage(t, {
    alsoAllowed: [site, ...(given.alsoAllowed ?? [])],
    tokens: { verify: async () => ({ permissions: EVERYTHING }) },
    options: { manifestFetchBurst: 100_000, ...given.options },
  });
  /** Waits until the service has done all that it has begun. */
  const settle = async (): Promise<void> => {
    for (let quiet = 0; quiet < 3; quiet = live.service.load().fetchesRunning === 0 ? quiet + 1 : 0)
      await (live.service.load().fetchesRunning === 0 ? setImmediate() : setTimeout(1));
  };
  const call = async (path: string, query: Record<string, string>, sent?: SegmentQuery) => {
    const headers = { authorization: "Bearer any" };
    const request = {
      method: sent ? "POST" : "GET",
      path,
      query: String(new URLSearchParams(query)),
      headers,
      address: "192.0.2.1",
      readBody: async () => JSON.stringify(sent),
    };
    const { status, body } = await (live.service.respond(request) ?? assert.fail("No path of the service."));
    await settle();
    return { status, text: Buffer.from(body).toString() };
  };
  /** The manifest once the service has hashed what this request made it want. */
  const manifest = async (playlist: string, more: Record<string, string> = {}): Promise<Manifest> => {
    await call("/manifest", { url: site + playlist, ...more });
    const { status, text } = await call("/manifest", { url: site + playlist, ...more });
    assert.equal(status, 200, text);
    return parseManifest(text);
  };
  return {
    ...live,
    site,
    air,
    call,
    manifest,
    streamOf: async (playlist: string) => (await manifest(playlist)).live?.stream ?? assert.fail("Not live."),
    listed: async (playlist: string, more?: Record<string, string>) =>
      pathsOf(await manifest(playlist, more)).sort(),
    /** Two viewers' players wait for a segment, so that its download pays. Returns the second one's list. */
    async play(
      playlist: string,
      path: string,
      { live = true, ...named }: Omit<NamedSegment, "url"> & { readonly live?: boolean } = {},
    ) {
      const wanted = [{ url: new URL(path, site).href, ...named }];
      const request = (viewer: string) =>
        call(
          "/segments",
          { playlist: site + playlist },
          { viewer, live, connected: true, waiting: true, wanted, loaded: [] },
        );
      await request("ann");
      const { status, text } = await request("bob");
      assert.equal(status, 200, text);
      const { segments } = parseSegmentList(text);
      return { segments, paths: segments.map(({ url }) => new URL(url).pathname) };
    },
    /** URLs that the origin has sent a body for. */
    sent: (pattern: RegExp) =>
      log.filter(({ url, status }) => status < 300 && pattern.test(url)).map(({ url }) => url),
    /** Publishes segments in real time, while viewers request these playlists' manifests. */
    async advance(segments: number, viewers: readonly string[] = [], more: Record<string, string> = {}) {
      for (let n = 0; n < segments; n++) {
        air.edge++;
        live.clock.pass(2000);
        await settle();
        for (const playlist of viewers) await call("/manifest", { url: site + playlist, ...more });
      }
    },
  };
}
