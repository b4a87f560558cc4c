import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { adviceOnMissedFiles, type PageRequests } from "#sdk/site/missed-files.ts";

const [SITE, CDN] = ["https://site.example", "https://cdn.example"];
Object.assign(globalThis, { location: new URL(SITE) });

const SERVED_AT = 500;
const [DATA, FILM, CDN_FILM] = [`${SITE}/game.data`, `${SITE}/film.mp4`, `${CDN}/film.mp4`];
const SOUNDS = [0, 1, 2, 3].map((at) => `${SITE}/${at}.wav`);

const sent = (initiatorType: string, urls: readonly string[], startTime = SERVED_AT - 1) => ({
  timings: urls.map((name) => ({ name, initiatorType, startTime })),
});
const player = (url: string, state: Partial<PageRequests["players"][number]> = {}) => ({
  players: [{ url, isMarked: false, hasCors: false, isEarly: true, ...state }],
});
const WORKER = { hadWorker: true, named: [DATA] };

// biome-ignore format: one page on a line
const CASES: readonly (readonly [page: string, Partial<PageRequests>, says?: RegExp])[] = [
  ["a URL with a query", { announced: [`${DATA}?key=secret`] }, /^file-query game\.data is/],
  ["a preload", { preloads: [DATA], ...sent("link", [DATA]) }, /^file-preloaded .* game\.data /],
  ["a preload on a later page", { preloads: [DATA], servedAt: 0 }],
  ["a plain player", player(FILM), /^player-unmarked .* film\.mp4 /],
  ["a plain player that began later", player(FILM, { isEarly: false })],
  ["a plain player on a CDN", player(CDN_FILM, { isEarly: false }), /^player-no-cors .* film\.mp4 /],
  ["a player with crossorigin on a CDN", player(CDN_FILM, { hasCors: true }), /^player-unmarked/],
  ["a marked player on a CDN", { ...player(CDN_FILM, { isMarked: true }), ...sent("video", [CDN_FILM]) }],
  ["new Audio()", sent("audio", [FILM]), /^player-unmarked .* append it to the document/],
  ["new Audio() on a CDN", sent("audio", [CDN_FILM], SERVED_AT), /^player-no-cors .* only in the document.* append it/],
  ["new Audio() on a CDN that was served", { ...sent("audio", [CDN_FILM], SERVED_AT), counted: [FILM] }],
  ["an XMLHttpRequest", { ...sent("xmlhttprequest", [DATA]), ...WORKER }, /^request-too-early An XMLHttpRequest requests game\.data /],
  ["an XMLHttpRequest that has waited", sent("xmlhttprequest", [DATA], SERVED_AT)],
  ["files that are large together", sent("fetch", SOUNDS), /^request-too-early A script requests 0\.wav, 1\.wav/],
  ["files that are not", sent("fetch", SOUNDS.slice(1))],
  ["a fetch that the early script has, beside a Web Worker", { ...sent("fetch", [DATA]), announced: [DATA], ...WORKER }],
  ["a Web Worker whose file is counted", { ...WORKER, counted: [DATA] }, /^worker-too-early A Web Worker loads game\.data/],
  ["a Web Worker whose requests are unseen", WORKER, /^worker-too-early .* probably loads game\.data/],
  ["a Web Worker beside a film that has not begun", { ...WORKER, named: [FILM] }],
  ["a file that it has not requested yet", { named: [DATA] }],
];

for (const [name, page, says] of CASES)
  test(`a page with ${name} gets ${says ? "its own" : "no"} advice`, () => {
    const advice = adviceOnMissedFiles({
      ...{ servedAt: SERVED_AT, hadWorker: false },
      ...{ timings: [], preloads: [], players: [], named: [], announced: [], counted: [] },
      sizeOf: (url) => (SOUNDS.includes(url) ? MIB : [DATA, FILM, CDN_FILM].includes(url) ? 4 * MIB : 0),
      ...page,
    });
    assert.match(advice ? `${advice.cause} ${advice.why} ${advice.fix}` : "", says ?? /^$/);
  });
