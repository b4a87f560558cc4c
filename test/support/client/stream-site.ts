import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { WebSocket } from "ws";
import { seededRandom } from "#sdk/base/random.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { TrackerClient } from "#sdk/platform/tracker/client.ts";
import type { SignalingOptions } from "#signaling/index.ts";
import { keptLog, runningServer } from "../signaling/running-server.ts";
import { waitFor } from "../wait-for.ts";
import { bytesOf, PIECE_BYTES, resourceOf } from "./sample.ts";
import { bytesIn, openSite } from "./site.ts";

export const SEGMENT_BYTES = PIECE_BYTES + 1000;

/** A segment's path at the origin, with the query that its playlist has, and its bytes. */
export interface TestSegment {
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly offset?: number;
  readonly partMs?: number;
  readonly live?: boolean;
  readonly windowMs?: number;
  readonly group?: string;
  /** See `Playback.segments`. */
  readonly segments?: readonly { readonly url: string; readonly sequence?: number }[];
}

export const tracker: Environment["tracker"] = (options) =>
  new TrackerClient({ ...options, WebSocket, random: seededRandom(1), onIceServers: () => undefined });

const encode = (text: string) => new TextEncoder().encode(text);

/** A site with films, a real signaling server, and viewers that request segments as a player does. */
export async function openStreamSite(
  t: TestContext,
  service?: Partial<SignalingOptions> | ((origin: string) => Partial<SignalingOptions>),
  originOptions?: Parameters<typeof openSite>[2],
) {
  const site = await openSite(t, {}, originOptions);
  const { url, files, log } = site.origin;
  const { logger, lines: warnings } = keptLog();
  const given = typeof service === "function" ? service(url) : service;
  const server = await runningServer(t, given && { origins: [url], manifestAllowPrivate: true, ...given }, {
    logger,
  });
  let seed = 100;

  function playlist(path: string, segments: readonly TestSegment[]): void {
    const lines = segments.map(({ path, bytes, offset }) => {
      const range = offset === undefined ? "" : `#EXT-X-BYTERANGE:${bytes.byteLength}@${offset}\n`;
      return `#EXTINF:2,\n${range}${path}\n`;
    });
    const head = "#EXTM3U\n#EXT-X-VERSION:4\n#EXT-X-TARGETDURATION:2\n#EXT-X-PLAYLIST-TYPE:VOD\n";
    files.set(path, encode(`${head}${lines.join("")}#EXT-X-ENDLIST\n`));
  }

  /** Puts `FOLDER/index.m3u8` and its segments at the origin. */
  function film(folder: string, count = 8, name = (number: number) => `seg-${number}.ts`): TestSegment[] {
    const segments = Array.from({ length: count }, (_, number) => ({
      path: `${folder}/${name(number)}`,
      bytes: bytesOf(SEGMENT_BYTES, ++seed),
    }));
    for (const { path, bytes } of segments) files.set(path, bytes);
    playlist(`${folder}/index.m3u8`, segments);
    return segments;
  }

  async function listBeside(folder: string, segments: readonly TestSegment[], base?: string): Promise<void> {
    const resources = await Promise.all(
      segments.map(({ path, bytes }) => resourceOf(path.slice((base ?? `${folder}/`).length), bytes)),
    );
    files.set(`${folder}/rivulet.json`, encode(formatManifest({ base, resources })));
  }

  function viewer(options: Partial<RivuletOptions> = {}, environment: Partial<Environment> = {}) {
    const given = { signal: server.url, manifest: undefined, patienceMs: 60_000, ...options };
    const visitor = site.visit({
      options: given as Partial<RivuletOptions>,
      environment: { tracker, ...environment },
    });
    const { rivulet } = visitor;
    const counted = () => rivulet.stats.originBytes + rivulet.stats.peerBytes + rivulet.stats.storeBytes;
    let playedBytes = 0;
    /** Checks each segment's bytes, and waits until it is counted. */
    async function play(playlist: string, segments: readonly TestSegment[], dueInMs = 60_000): Promise<void> {
      await rivulet.ready;
      for (const { path, bytes, offset, ...playback } of segments) {
        // A live segment may have been fetched, and counted, before the player requests it.
        const before = playback.live ? playedBytes : counted();
        playedBytes += bytes.byteLength;
        const headers =
          offset === undefined ? {} : { range: `bytes=${offset}-${offset + bytes.byteLength - 1}` };
        const response = await rivulet.fetch(path, {
          headers,
          playback: { dueInMs, ...playback, playlist: new URL(playlist, url).href },
        });
        assert.equal(response.status, offset === undefined ? 200 : 206);
        assert.ok(Buffer.from(await bytesIn(response)).equals(bytes), `the bytes of ${path}`);
        await waitFor(() => counted() >= before + bytes.byteLength);
      }
    }
    return {
      ...visitor,
      play,
      /** Plays without a buffer, so from the origin. */
      load: (playlist: string, segments: readonly TestSegment[]) => play(playlist, segments, 0),
      /** Starts as a player does, and plays the rest once it has a peer. */
      async follow(playlist: string, segments: readonly TestSegment[], starting = 1): Promise<void> {
        await play(playlist, segments.slice(0, starting), 0);
        await waitFor(() => rivulet.stats.peers.length > 0);
        await play(playlist, segments.slice(starting));
      },
      serviceRequests: () => visitor.plain.filter((path) => path.startsWith("/segments")),
    };
  }

  /** How often each of these segments has left the origin, to a hundredth: an access check takes a byte. */
  const copies = (segments: readonly TestSegment[]) =>
    segments.map(({ path }) => Math.round(100 * log.copies(path.replace(/\?.*/, ""))) / 100);

  return { ...site, server, warnings, film, playlist, listBeside, viewer, copies };
}
