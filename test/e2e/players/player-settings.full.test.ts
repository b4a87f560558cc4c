import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import {
  type OwnCode,
  openOwnSettingsStage,
  type PlayerKind,
  type Watched,
} from "./support/own-settings-stage.ts";

type Case = readonly [what: string, player: PlayerKind, own: OwnCode];

const PASS = "Bearer visitor-1";

/** Settings that may make the origin's response differ between visitors. */
const PERSONAL: readonly Case[] = [
  [
    "hls.js adds Authorization by xhrSetup",
    "hls",
    { settings: `{ xhrSetup: (xhr) => xhr.setRequestHeader("Authorization", "${PASS}") }` },
  ],
  [
    "hls.js adds Authorization by fetchSetup",
    "hls",
    {
      settings: `{ progressive: true, fetchSetup: ({ url }, init) => {
        init.headers.set("Authorization", "${PASS}");
        return new Request(url, init);
      } }`,
    },
  ],
  [
    "hls.js has a loader of the page's own, which adds Authorization",
    "hls",
    {
      settings: `{ loader: class extends Hls.DefaultConfig.loader {
        load(context, ...rest) {
          super.load({ ...context, headers: { ...context.headers, Authorization: "${PASS}" } }, ...rest);
        }
      } }`,
    },
  ],
  [
    "Shaka Player adds Authorization in a request filter",
    "shaka",
    {
      setup: `player.getNetworkingEngine().registerRequestFilter((type, request) => {
        request.headers.Authorization = "${PASS}";
      });`,
    },
  ],
  [
    "dash.js adds Authorization in a request interceptor",
    "dash",
    {
      setup: `player.addRequestInterceptor(async (request) => {
        request.headers = { ...request.headers, Authorization: "${PASS}" };
        return request;
      });`,
    },
  ],
];

/** Settings that change no response, and what every request for a segment has of them. */
const HARMLESS: readonly (readonly [...Case, has: (asked: Watched["asked"][number]) => boolean])[] = [
  [
    "hls.js reports in headers",
    "hls",
    { settings: '{ cmcd: { sessionId: "1", contentId: "video", useHeaders: true } }' },
    ({ headers }) => headers["cmcd-session"] !== undefined,
  ],
  [
    "hls.js reports in the query",
    "hls",
    { settings: '{ cmcd: { sessionId: "1", contentId: "video" } }' },
    ({ url }) => url.includes("?CMCD="),
  ],
  [
    "hls.js signs each URL by xhrSetup",
    "hls",
    { settings: '{ xhrSetup: (xhr, url) => xhr.open("GET", url + "?signature=1", true) }' },
    ({ url }) => url.endsWith("?signature=1"),
  ],
  [
    "hls.js has an fLoader of the page's own, which signs each URL",
    "hls",
    {
      settings: `{ fLoader: class extends Hls.DefaultConfig.loader {
        load(context, ...rest) {
          super.load({ ...context, url: context.url + "?signature=1" }, ...rest);
        }
      } }`,
    },
    ({ url }) => url.endsWith("?signature=1"),
  ],
  [
    "hls.js sends cookies, and the video is on the page's own site",
    "hls",
    { settings: "{ xhrSetup: (xhr) => { xhr.withCredentials = true; } }" },
    () => true,
  ],
  [
    "Shaka Player reports in headers",
    "shaka",
    { settings: "{ cmcd: { enabled: true, useHeaders: true } }" },
    ({ headers }) => headers["cmcd-session"] !== undefined,
  ],
  [
    "dash.js reports in headers",
    "dash",
    { settings: '{ cmcd: { enabled: true, mode: "headers", sid: "1", cid: "video" } }' },
    ({ headers }) => headers["cmcd-session"] !== undefined,
  ],
];

describe("a page's settings of its player hold for segments too", () => {
  let stage: Awaited<ReturnType<typeof openOwnSettingsStage>>;
  before(async () => {
    stage = await openOwnSettingsStage();
  });
  after(() => stage.close());

  const ended = (watched: Watched): Watched => {
    assert.deepEqual(watched.errors, []);
    assert.ok(watched.ended);
    assert.ok(watched.asked.length > 0);
    return watched;
  };

  for (const [what, player, own] of PERSONAL)
    it(`${what}: the player requests all of it from the origin itself, and the console says so`, async () => {
      const { asked, stats, console } = ended(await stage.watch(player, own));
      assert.deepEqual(new Set(asked.map(({ headers }) => headers.authorization)), new Set([PASS]));
      assert.equal(
        stats.peerBytes + stats.storeBytes + stats.uploadedBytes,
        0,
        "nothing came through Rivulet",
      );
      assert.equal(console.filter((line) => line.startsWith("[rivulet] This page's player")).length, 1);
    });

  for (const [what, player, own, has] of HARMLESS)
    it(`${what}: segments come from another viewer, and the origin is told`, async () => {
      const { asked } = ended(await stage.watchFromPeer(player, own));
      assert.deepEqual(
        asked.filter((request) => !has(request)),
        [],
      );
    });
});
