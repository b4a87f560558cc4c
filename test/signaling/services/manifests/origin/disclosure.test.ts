import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { dirname, join } from "node:path";
import { type TestContext, test } from "node:test";
import { tsSegment } from "#test/e2e/players/support/hls-segments.ts";
import { fc } from "#test/support/fast-check.ts";
import { casesOf, isFull } from "#test/support/full.ts";
import { SEED } from "#test/support/seeds.ts";
import { serve } from "#test/support/signaling/manifest-stage.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { stopServiceClock } from "#test/support/signaling/service-clock.ts";
import { storeFolder, vod } from "#test/support/signaling/title-stage.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";

const noise = (seed: string, outputLength: number) =>
  createHash("shake256", { outputLength }).update(seed).digest();
const text = (line: string) => Buffer.from(line.repeat(5000));

const MEDIA = {
  "0.ts": noise("0", 70_000),
  "1.m4s": noise("1", 140_000),
  "2.jpg": Buffer.from(tsSegment(2, 70_000)),
};
const PRIVATE = {
  "content.key": noise("key", 16),
  "keys.bin": noise("keys", 70_000),
  secret: noise("secret", 16),
  "1023.bin": noise("short", 1023),
  "1024.bin": noise("long", 1024),
  ".env": text("PASSWORD=1\n"),
  ".hidden/3.ts": noise("3", 70_000),
  "index.m3u8": Buffer.from(vod(3000)),
  "upload.ts": text("export const password = 1;\n").subarray(0, 16_000),
  "dump.sql": text("INSERT INTO users;\n"),
};
const FILES: Record<string, Buffer> = { ...MEDIA, ...PRIVATE, "link.ts": PRIVATE["content.key"] };

/** How CDNs refuse. */
const REFUSALS: Record<string, (response: ServerResponse) => unknown> = {
  ...Object.fromEntries(
    [204, 304, 401, 403, 404, 410, 429, 500, 503].map((status) => [
      status,
      (to: ServerResponse) => to.writeHead(status).end(),
    ]),
  ),
  redirect: (to) => to.writeHead(302, { location: "/a/0.ts?token=paid" }).end(),
  page: (to) => to.writeHead(200, { "content-type": "text/html" }).end("<p>Sign in"),
  chunked: (to) => to.writeHead(200, { "content-type": "video/mp2t" }).end(noise("slate", 5000)),
  slate: (to) => to.writeHead(200, { "content-length": 5000 }).end(noise("slate", 5000)),
  reset: (to) => to.destroy(),
};

function send(response: ServerResponse, bytes: Buffer | undefined, range = ""): void {
  const [, first = 0, last = Number.POSITIVE_INFINITY] = /(\d+)-(\d+)/.exec(range)?.map(Number) ?? [];
  const part = bytes?.subarray(first, last + 1);
  if (!bytes || !part?.length) return void response.writeHead(bytes ? 416 : 404).end();
  if (range) response.setHeader("content-range", `bytes ${first}-${first + part.length - 1}/${bytes.length}`);
  response.writeHead(range ? 206 : 200, { "content-length": part.length }).end(part);
}

/** Two titles, `a` and `b`, with the same files. The CDN serves them all to `token=paid`, even the private ones. */
async function site(t: TestContext, source: "folder" | "url" | "login", hasTokens: boolean) {
  const folder = storeFolder(t);
  for (const title of ["a", "b"]) {
    for (const [name, bytes] of Object.entries({ ...MEDIA, ...PRIVATE })) {
      mkdirSync(dirname(join(folder, title, name)), { recursive: true });
      writeFileSync(join(folder, title, name), bytes);
    }
    symlinkSync("content.key", join(folder, title, "link.ts"));
  }
  const fileAt = (url = "") => FILES[decodeURIComponent(url).replace(/^\/\w\/|[?;].*/g, "")];
  const packager = await serve(t, ({ url, headers }, response) => send(response, fileAt(url), headers.range));
  const cdn = await serve(t, ({ url = "", headers }, response) => {
    const refuse = REFUSALS[new URL(url, cdn).searchParams.get("token") ?? ""];
    if (refuse) refuse(response);
    else send(response, fileAt(url), headers.range);
  });
  stopServiceClock(t);
  const server = await runningServer(t, {
    ...(source === "login"
      ? {
          origins: [cdn],
          manifestAllowPrivate: true,
          manifestCredentials: JSON.stringify({ [cdn]: { Authorization: "own" } }),
        }
      : { originMap: [`${cdn}/=${source === "folder" ? folder : `${packager}/`}`] }),
    ...(hasTokens && { tokenSecret: TOKEN_SECRET, manifestRequireToken: true }),
    manifestStoreBytes: 0,
  });
  const headers = { authorization: `Bearer ${await signedToken({ streams: [`${cdn}/a/`] })}` };
  const loaded = ["a", "b"].map((title) => ({
    folder: `${cdn}/${title}/`,
    files: [],
    originBytes: 0,
    peerBytes: 1e6,
  }));
  return {
    /** The size of what is listed, if anything is. */
    async listed(
      path: string,
      range?: object,
      live = false,
      own?: { path: string; range: object; root: string },
    ): Promise<number | undefined> {
      const wanted = [{ url: cdn + path, range }];
      const check = own && { ...own, url: cdn + own.path };
      const body = JSON.stringify({
        viewer: "a",
        connected: true,
        waiting: true,
        live,
        check,
        wanted,
        loaded,
      });
      const response = await fetch(httpUrl(server, `/segments?playlist=${cdn}/a/none.m3u8`), {
        method: "POST",
        headers,
        body,
      });
      return (await response.json()).segments?.[0]?.size;
    },
    manifestStatus: async (path: string) =>
      (await fetch(httpUrl(server, `/manifest?url=${cdn}${path}`), { headers })).status,
  };
}

const ranges = fc.option(
  fc.record({
    offset: fc.constantFrom(0, 1, 15, 4096, 69_990),
    sizeBytes: fc.constantFrom(1, 16, 1023, 2048, 65_537, 200_000),
  }),
  { nil: undefined, freq: 2 },
);

for (const [source, hasTokens] of casesOf(
  [
    ["folder", false],
    ["login", true],
    ["folder", true],
    ["url", false],
    ["url", true],
  ] as const,
  2,
))
  test(`only media that the viewer may play is listed: ${source}, ${hasTokens ? "with" : "without"} tokens, seed ${SEED}`, async (t) => {
    const { listed } = await site(t, source, hasTokens);
    for (const [name, bytes] of Object.entries(MEDIA))
      assert.equal(await listed(`/a/${name}?token=paid`), bytes.length, name);
    assert.equal(await listed("/a/0.ts?token=paid", { offset: 4096, sizeBytes: 2048 }), 2048);
    // Only a folder shows where a link leads.
    const names = Object.keys(FILES).filter((name) => source === "folder" || name !== "link.ts");
    const requests = fc.record({
      title: fc.constantFrom("a", "b"),
      name: fc.constantFrom(...names),
      isEncoded: fc.boolean(),
      token: hasTokens
        ? fc.constant("paid")
        : fc.oneof(fc.constant("paid"), fc.constantFrom(...Object.keys(REFUSALS))),
      range: ranges,
    });
    const isSafe = fc.property(requests, async ({ title, name, isEncoded, token, range }) => {
      const size = await listed(
        `/${title}/${isEncoded ? name.replace(".", "%2E") : name}?token=${token}`,
        range,
      );
      if (size === undefined) return true;
      const mayPlay = hasTokens
        ? title === "a"
        : token === "paid" || (token === "redirect" && name === "0.ts");
      return name in MEDIA && mayPlay && size >= 1024 && size % 65_536 !== 1;
    });
    await fc.assert(isSafe, { numRuns: isFull ? 250 : 40 });
  });

test("no refusal of the CDN gets the hashes that a paying viewer has just got", async (t) => {
  const { listed } = await site(t, "folder", false);
  for (const token of Object.keys(REFUSALS))
    for (const live of [false, true]) {
      for (const name of ["0.ts", "1.m4s"]) await listed(`/a/${name}?token=paid`, undefined, live);
      assert.equal(await listed(`/a/1.m4s?token=${token}`, undefined, live), undefined, token);
    }
});

test("a manifest of mapped files has no key, no dotfile, and with tokens no short file", async (t) => {
  const { manifestStatus } = await site(t, "folder", true);
  for (const name of ["content.key", ".env", "link.ts", "secret"])
    assert.equal(await manifestStatus(`/a/${name}`), 403, name);
  assert.equal(await manifestStatus("/a/keys.bin"), 200);
});

test("the check of a page's own segment confirms no guess at a short range", async (t) => {
  const { listed } = await site(t, "folder", true);
  const range = { offset: 5, sizeBytes: 1 };
  const right = createHash("sha256").update(MEDIA["0.ts"].subarray(5, 6)).digest("base64url");
  for (const guess of ["wrong", right])
    assert.equal(
      await listed("/a/1.m4s", undefined, false, { path: "/a/0.ts", range, root: guess }),
      undefined,
    );
});

test("behind the service's own login, a short file and a key with a path parameter are withheld", async (t) => {
  const { listed, manifestStatus } = await site(t, "login", true);
  assert.deepEqual([await manifestStatus("/a/secret"), await listed("/a/content.key;.ts")], [403, undefined]);
});

test("a range, or a file behind a login, has hashes from 1 KiB on", async (t) => {
  const { listed, manifestStatus } = await site(t, "login", true);
  const ofRange = (sizeBytes: number) => listed("/a/0.ts?token=paid", { offset: 4096, sizeBytes });
  assert.deepEqual([await ofRange(1023), await ofRange(1024)], [undefined, 1024]);
  assert.deepEqual([await manifestStatus("/a/1023.bin"), await manifestStatus("/a/1024.bin")], [403, 200]);
});
