import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Browser, BrowserContext } from "puppeteer-core";
import { withhold } from "#test/support/withhold.ts";
import type { Viewer } from "../../../support/pages/stage.ts";
import { waitForStats } from "../../../support/pages/visit.ts";
import { runningServer } from "../../../support/signaling/running-server.ts";
import { vod } from "../../../support/signaling/title-stage.ts";
import { startTestOrigin } from "../../../support/test-origin.ts";
import { openCdnStage } from "./cdn-stage.ts";

/** Segments `0.ts`, `1.ts` and so on, which have no piece in common. */
export function numberedSegments(sizes: readonly number[], version = ""): Uint8Array[] {
  return sizes.map((outputLength, at) =>
    createHash("shake256", { outputLength }).update(`${version} ${at}`).digest(),
  );
}

/** One title on a CDN of another origin, with `--origin-map`. Its viewers request segments as a player does. */
export async function openMappedStage(
  t: TestContext,
  first: readonly Uint8Array[],
  {
    cacheControl = "max-age=3600",
    isSameOrigin = false,
  }: { cacheControl?: string | undefined; isSameOrigin?: boolean } = {},
) {
  const folder = mkdtempSync(join(tmpdir(), "rivulet-video-"));
  let segments = first;
  const publish = (next: readonly Uint8Array[]) => {
    segments = next;
    for (const [at, bytes] of next.entries()) writeFileSync(join(folder, `${at}.ts`), bytes);
    writeFileSync(join(folder, "index.m3u8"), vod(next.length));
  };
  publish(first);
  const mounts = { "/video/": folder };
  const stage = await openCdnStage(t, { mounts, files: {}, playlists: {} });
  const cdn = isSameOrigin ? stage.site : await startTestOrigin({ mounts, cacheControl });
  if (!isSameOrigin) t.after(() => cdn.close());
  const server = await runningServer(t, { originMap: [`${cdn.url}/video/=${folder}`] });

  /**
   * The page's global `signature` is the URL's query. Resolves with the body's hash, or with an error's status.
   * @param next the segment after it in the playlist. A page needs two to know their track.
   */
  function request({ page }: Viewer, number: number, dueInMs = 60_000, next?: number): Promise<unknown> {
    const segments = next && [number, next].map((one) => ({ url: `${cdn.url}/video/${one}.ts` }));
    const playback = JSON.stringify({ dueInMs, playlist: `${cdn.url}/video/index.m3u8`, segments });
    return page.evaluate(`Rivulet.current
      .fetch("${cdn.url}/video/${number}.ts" + (globalThis.signature ?? ""), { playback: ${playback} })
      .then(async (response) => {
        const hash = await crypto.subtle.digest("SHA-256", await response.arrayBuffer());
        return response.ok ? btoa(String.fromCharCode(...new Uint8Array(hash))) : response.status;
      })`);
  }

  /** Checks each segment's bytes. */
  async function play(
    viewer: Viewer,
    numbers: readonly number[],
    dueInMs = 60_000,
    version = segments,
  ): Promise<void> {
    for (const number of numbers) {
      const got = await request(viewer, number, dueInMs);
      const hash = createHash("sha256").update(version[number] ?? "");
      assert.equal(got, hash.digest("base64"), `the bytes of segment ${number}`);
    }
  }

  return {
    cdn,
    site: stage.site,
    server,
    publish,
    request,
    play,
    /** As `play`, while the CDN sends pages none of these segments. */
    async playFromPeers(viewer: Viewer, numbers: readonly number[]): Promise<void> {
      const release = withhold(cdn, (path) => numbers.some((number) => path === `/video/${number}.ts`));
      await play(viewer, numbers).finally(release);
    },
    visit: (attributes = "", script = "/rivulet.js", browser?: Browser | BrowserContext) =>
      stage.visit(`<script src="${script}" data-signal="${server.url}" ${attributes}></script>`, browser),
    /** Loads a segment from the origin, and waits for a peer. */
    async join(viewer: Viewer, number = 0): Promise<void> {
      await play(viewer, [number], 0);
      await viewer.page.evaluate("Rivulet.current.ready");
      await waitForStats(viewer, ({ peers }) => peers.length > 0);
    },
    /** The numbers of the segments that the CDN has sent since the last call. */
    downloads(): number[] {
      const sent = cdn.log.requests().filter(({ path, bytes }) => path.endsWith(".ts") && bytes > 1);
      cdn.log.reset();
      return sent.map(({ path }) => Number(/(\d+)\.ts/.exec(path)?.[1]));
    },
  };
}
