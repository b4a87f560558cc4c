import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Emitter } from "#sdk/base/emitter.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { minute } from "#sdk/base/time.ts";
import type { RivuletEvents } from "#sdk/client/events.ts";
import { NO_QUALITY, type QualityStats } from "#sdk/client/quality/quality-stats.ts";
import type { RivuletStats } from "#sdk/client/stats/statistics.ts";
import { statsOf } from "#sdk/client/stats/statistics.ts";
import { type BeaconBody, type BeaconSource, startBeacon } from "#sdk/page/tag/beacon.ts";

const NO_STATS: RivuletStats = { ...statsOf({}), peer: "", tracker: "up" };

/** A page, a source and a clock that the test controls. */
function stage(options: object = {}) {
  const emitter = new Emitter<RivuletEvents>();
  const source = {
    stats: NO_STATS,
    state: "running",
    role: undefined as BeaconSource["role"],
    on: emitter.on.bind(emitter) as BeaconSource["on"],
  };
  const document = Object.assign(new EventTarget(), { hidden: false });
  let nowMs = 5_000;
  let ticks: { readonly run: () => void; readonly everyMs: number } | undefined;
  const page = Object.assign(new EventTarget(), {
    document,
    location: new URL("https://www.example/films/alps?visitor=7#scene"),
    performance: { now: () => nowMs },
    setInterval: (run: () => void, everyMs: number) => {
      ticks = { run, everyMs };
      return 1;
    },
  });
  const captured: string[] = [];
  const addListener = page.addEventListener.bind(page);
  page.addEventListener = (type, listener, options) => {
    if (typeof options === "object" && options.capture) captured.push(type);
    addListener(type, listener, options);
  };
  const sent: BeaconBody[] = [];
  const send = (url: string, body: string) => {
    assert.equal(url, "/visits");
    sent.push(JSON.parse(body));
  };
  const { reset } = startBeacon(source, { url: "/visits", send, ...options }, page as unknown as Window);
  return {
    source,
    sent,
    reset,
    page,
    captured,
    emit: emitter.emit.bind(emitter),
    everyMs: () => ticks?.everyMs,
    tick: (afterMs = minute) => {
      nowMs += afterMs;
      ticks?.run();
    },
    hide: (hidden = true) => {
      document.hidden = hidden;
      document.dispatchEvent(new Event("visibilitychange"));
    },
  };
}

const problem = (code: RivuletError["code"]) => new RivuletError(code, "What to do about it.");

test("a beacon says what happened, and nothing of who visits or who gives", () => {
  const { source, sent, emit, tick } = stage();
  source.role = "leader";
  source.stats = {
    ...NO_STATS,
    peer: "11".repeat(16),
    originBytes: 100,
    originDecodedBytes: 250,
    peerBytes: 750,
    uploadedBytes: 40,
    wastedBytes: 3,
  };
  emit("peer-connected", { peer: "22".repeat(16) });
  emit("problem", problem("stale-manifest"));
  emit("problem", problem("stale-manifest"));
  tick();
  assert.deepEqual(sent, [
    {
      v: 1,
      page: "/films/alps",
      state: "running",
      role: "leader",
      durationMs: 60_000,
      originBytes: 100,
      originDecodedBytes: 250,
      peerBytes: 750,
      storeBytes: 0,
      offloadRatio: 0.75,
      uploadedBytes: 40,
      wastedBytes: 3,
      peersSeen: 1,
      problems: { "stale-manifest": 2 },
    },
  ]);
});

test("each beacon says what changed since the last one, and none is sent when nothing did", () => {
  const { source, sent, emit, tick, everyMs } = stage();
  assert.equal(everyMs(), minute);
  tick();
  source.stats = { ...NO_STATS, originBytes: 100 };
  tick();
  emit("problem", problem("storage-full"));
  tick();
  tick();
  source.stats = { ...NO_STATS, originBytes: 100, peerBytes: 300 };
  tick(1000);
  const brief = sent.map(({ originBytes, peerBytes, offloadRatio, durationMs, problems }) => [
    originBytes,
    peerBytes,
    offloadRatio,
    durationMs,
    problems,
  ]);
  assert.deepEqual(brief, [
    [100, 0, 0, 2 * minute, {}],
    [0, 0, 0, minute, { "storage-full": 1 }],
    [0, 300, 1, minute + 1000, {}],
  ]);
});

test("reasons and quality are those since the last beacon, also across a reset", () => {
  const { source, sent, tick } = stage();
  const report = (alone: number, slow: number, quality: Partial<QualityStats>) => {
    source.stats = {
      ...NO_STATS,
      group: "treatment",
      originBytes: alone + slow,
      originReasons: statsOf({ alone, "too-slow": slow }).originReasons,
      quality: { ...NO_QUALITY, ...quality },
    };
    tick();
  };
  report(100, 0, { starts: 1, startMs: 400.4 });
  report(100, 50, { starts: 1, startMs: 400.4 });
  report(100, 50, { starts: 2, startMs: 600.2, playedMs: 9000 });
  report(20, 300, { playedMs: 1000 });
  assert.deepEqual(
    sent.map(({ group, originBytes, originReasons, quality }) => [
      group,
      originBytes,
      originReasons,
      quality,
    ]),
    [
      ["treatment", 100, { alone: 100 }, { ...NO_QUALITY, starts: 1, startMs: 400 }],
      ["treatment", 50, { "too-slow": 50 }, undefined],
      ["treatment", 0, undefined, { ...NO_QUALITY, starts: 1, startMs: 800, playedMs: 9000 }],
      ["treatment", 320, { alone: 20, "too-slow": 300 }, { ...NO_QUALITY, playedMs: 1000 }],
    ],
  );
});

test("stats that were reset are counted from zero", () => {
  const { source, sent, tick } = stage();
  source.stats = { ...NO_STATS, peerBytes: 900 };
  tick();
  source.stats = { ...NO_STATS, peerBytes: 20 };
  tick();
  assert.deepEqual(
    sent.map(({ peerBytes }) => peerBytes),
    [900, 20],
  );
});

test("stats are sent before a reset, and the next ones count from zero, however high they are", () => {
  const { source, sent, reset, tick } = stage();
  source.stats = { ...NO_STATS, peerBytes: 900 };
  reset();
  source.stats = NO_STATS;
  tick();
  source.stats = { ...NO_STATS, peerBytes: 1000 };
  tick();
  assert.deepEqual(
    sent.map(({ peerBytes }) => peerBytes),
    [900, 1000],
  );
});

test("a follower leaves the stats to its leader, and sends its own when it leads", () => {
  const { source, sent, emit, tick } = stage();
  source.role = "follower";
  source.stats = { ...NO_STATS, peerBytes: 500 };
  emit("problem", problem("stale-manifest"));
  tick();
  assert.equal(sent.length, 0);
  source.role = "leader";
  source.stats = { ...NO_STATS, peerBytes: 600 };
  tick();
  assert.deepEqual([sent.length, sent[0]?.peerBytes, sent[0]?.problems], [1, 600, {}]);
});

test("what is outstanding goes out when the page is hidden, and when it is left, each once", () => {
  const { source, sent, hide, page } = stage();
  source.stats = { ...NO_STATS, peerBytes: 1 };
  hide(false);
  assert.equal(sent.length, 0);
  hide();
  page.dispatchEvent(new Event("pagehide"));
  assert.equal(sent.length, 1);
  source.stats = { ...NO_STATS, peerBytes: 2 };
  page.dispatchEvent(new Event("pagehide"));
  hide();
  assert.equal(sent.length, 2);
});

test("a page that is left is told of before others hear of it and end its engine", () => {
  const { captured } = stage();
  // Node's EventTarget ignores phases, so that this only checks the option.
  assert.deepEqual(captured, ["pagehide"]);
});

test("a beacon names at most fifty kinds of problems", () => {
  const { sent, emit, tick } = stage();
  for (let i = 0; i < 60; i++) emit("problem", problem(`made-up-${i}` as RivuletError["code"]));
  emit("problem", problem("made-up-0" as RivuletError["code"]));
  tick();
  const { problems } = sent[0] as BeaconBody;
  assert.equal(Object.keys(problems).length, 50);
  assert.equal(problems["made-up-0"], 2);
});

const UNREACHABLE = new RivuletError("peers-unreachable", "What to do about it.", { cause: "udp-blocked" });

test("one beacon says why no peer was reached", () => {
  const { sent, emit, tick } = stage();
  emit("problem", UNREACHABLE);
  tick();
  emit("problem", new RivuletError("origin-failed", "What to do about it.", { cause: "another" }));
  tick();
  assert.deepEqual(
    sent.map(({ unreachable }) => unreachable),
    ["udp-blocked", undefined],
  );
});

test("the reference names every field that is sent", () => {
  const { source, sent, emit, tick } = stage();
  source.stats = {
    ...NO_STATS,
    prefetchedBytes: 3,
    prefetchUsedBytes: 2,
    prefetchUnusedBytes: 1,
    group: "peers",
    originReasons: statsOf({ alone: 1 }).originReasons,
    quality: { ...NO_QUALITY, playedMs: 1 },
  };
  emit("problem", UNREACHABLE);
  tick();
  const page = readFileSync(join(import.meta.dirname, "../../../../docs/reference/stats.md"), "utf8");
  const text = page.split("\n## ").find((section) => section.startsWith("[`BeaconBody`]")) ?? "";
  const listed = Array.from(text.matchAll(/`([a-z]\w*)[`?:]/g), ([, name]) => name);
  assert.deepEqual([...new Set(listed)].sort(), Object.keys(sent[0] as BeaconBody).sort());
});

test("it goes by sendBeacon, and by a fetch that outlives the page where that refuses", (t) => {
  const asked: unknown[][] = [];
  let isTaken = true;
  const before = Object.getOwnPropertyDescriptor(globalThis, "navigator");
  const sendBeacon = (...args: unknown[]) => {
    asked.push(["sendBeacon", ...args]);
    return isTaken;
  };
  Object.defineProperty(globalThis, "navigator", { configurable: true, value: { sendBeacon } });
  t.after(() => {
    if (before) Object.defineProperty(globalThis, "navigator", before);
    else Reflect.deleteProperty(globalThis, "navigator");
  });
  t.mock.method(globalThis, "fetch", (...args: unknown[]) => {
    asked.push(["fetch", ...args]);
    return Promise.reject(new TypeError("offline"));
  });
  const { source, tick } = stage({ send: undefined } as object);
  source.stats = { ...NO_STATS, peerBytes: 1 };
  tick();
  assert.deepEqual(
    asked.map(([how, url, body]) => [how, url, typeof body]),
    [["sendBeacon", "/visits", "string"]],
  );
  isTaken = false;
  source.stats = { ...NO_STATS, peerBytes: 2 };
  tick();
  const [, , [how, url, init]] = asked as [unknown, unknown, [string, string, RequestInit]];
  assert.deepEqual(
    [how, url, init.method, init.keepalive, init.credentials],
    ["fetch", "/visits", "POST", true, "omit"],
  );
});

test("a beacon counts prefetched and used bytes since the last one, and has the unused ones as they are now", () => {
  const { source, sent, tick } = stage();
  for (const [prefetchedBytes, prefetchUsedBytes] of [
    [100, 0],
    [150, 30],
  ] as const) {
    const prefetchUnusedBytes = prefetchedBytes - prefetchUsedBytes;
    source.stats = { ...NO_STATS, prefetchedBytes, prefetchUsedBytes, prefetchUnusedBytes };
    tick();
  }
  assert.deepEqual(
    sent.map((body) => [body.prefetchedBytes, body.prefetchUsedBytes, body.prefetchUnusedBytes]),
    [
      [100, undefined, 100],
      [50, 30, 120],
    ],
  );
});
