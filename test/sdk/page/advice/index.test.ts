import { VERSION } from "#sdk/base/version.ts";
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { pageNotes } from "#sdk/client/page-notes.ts";
import { statsOf } from "#sdk/client/stats/statistics.ts";
import { advise } from "#sdk/page/advice/index.ts";
import { Probes } from "#sdk/page/advice/probes.ts";
import { asProblem } from "#sdk/protocol/advice/problems.ts";
import { filePreloaded } from "#sdk/protocol/advice/request-advice.ts";
import { serviceRefused, urlsDiffer } from "#sdk/protocol/advice/server-advice.ts";

const RUNNING = { ...statsOf({}), peer: "1".repeat(32) };

test("a file that was requested too early is explained in the panel, and on the console once there was a peer", async (t) => {
  const advice = filePreloaded("game.data");
  const warn = t.mock.method(console, "warn", () => undefined);
  const page = { version: VERSION, options: {}, tabPage: { adviceOnFiles: () => advice } };
  for (const looksWithPeers of [0, 1]) {
    const found = await advise({
      rivulet: { stats: RUNNING },
      page,
      problems: [],
      looksWithPeers,
    } as never);
    assert.deepEqual([found, warn.mock.callCount()], [[advice], looksWithPeers]);
  }
});

test("a fix that the manifest service's error has given is not repeated, and its cause is still reported", async (t) => {
  const advice = urlsDiffer("--manifest-ignore-query session");
  t.mock.method(Probes.prototype, "service", async () => advice);
  const warn = t.mock.method(console, "warn", () => undefined);
  pageNotes().segment = { url: "https://cdn.example/1.ts", playback: { dueInMs: 0 } };
  const adviseAfter = (message: string) =>
    advise({
      rivulet: { stats: RUNNING },
      page: { version: VERSION, options: {} },
      problems: [asProblem("segments-unlisted", serviceRefused(502, message))],
      looksWithPeers: 2,
    } as never);

  await adviseAfter(`${advice.why} ${advice.fix}`);
  assert.deepEqual([warn.mock.callCount(), pageNotes().cause], [0, "urls-differ"]);
  await adviseAfter("The segment is not in the folder.");
  assert.equal(warn.mock.callCount(), 1);
});

test("a tab whose engine starts again after a freeze gives no advice", async (t) => {
  const service = t.mock.method(Probes.prototype, "service", async () => serviceRefused(400, "No viewer."));
  const woken = {
    rivulet: { stats: statsOf({}) },
    page: { version: VERSION, options: {} },
    problems: [],
    looksWithPeers: 2,
  };
  assert.deepEqual([await advise(woken as never), service.mock.callCount()], [[], 0]);
});

test("a viewer without bandwidth to spare is told so once, and its idle peers are no mistake", async (t) => {
  const service = t.mock.method(Probes.prototype, "service", async () =>
    urlsDiffer("--manifest-ignore-query id"),
  );
  const [info, warn] = (["info", "warn"] as const).map((level) =>
    t.mock.method(console, level, () => undefined),
  );
  const stats = { ...statsOf({ "low-bandwidth": 1e6, "too-early": 2e6 }), peer: RUNNING.peer };
  const slow = {
    rivulet: { stats },
    page: { version: VERSION, options: {} },
    problems: [],
    looksWithPeers: 3,
  };
  assert.deepEqual([await advise(slow as never), await advise(slow as never)], [[], []]);
  assert.deepEqual(
    [info, warn, service].map((one) => one?.mock.callCount()),
    [1, 0, 0],
  );
});
