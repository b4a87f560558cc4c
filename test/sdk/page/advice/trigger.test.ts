import { VERSION } from "#sdk/base/version.ts";
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { pageNotes } from "#sdk/client/page-notes.ts";
import { statsOf } from "#sdk/client/stats/statistics.ts";
import { AdviceTrigger, isSharing } from "#sdk/page/advice/trigger.ts";

test("a page that only uploads is sharing, and one with a single lucky segment is not", () => {
  const exchanges = [{ uploadedBytes: 5e6 }, { peerBytes: 5e6 }, { peerBytes: 1e6 }, {}];
  assert.deepEqual(
    exchanges.map((counts) => isSharing(statsOf({ "not-on-peers": 20e6, ...counts }))),
    [true, true, false, false],
  );
});

test("a short video is no page's main video once the adapter has run, although it began to play before that", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const teaser = { currentSrc: "https://cdn.example/a.mp4", videoWidth: 64, duration: 30, controls: true };
  Object.assign(globalThis, {
    addEventListener() {},
    removeEventListener() {},
    document: { querySelectorAll: () => [teaser] },
  });
  const load = t.mock.fn(async () => ({ advise: async () => [] }));
  const stopping = new AbortController();
  t.after(() => stopping.abort());
  const trigger = new AdviceTrigger(
    { stats: statsOf({}), lists: () => false, on() {} } as never,
    { options: { signal: "wss://signal.example" }, version: VERSION, hasPlayer: false },
    { load, signal: stopping.signal },
  );
  await trigger.look();
  assert.equal(load.mock.callCount(), 1);
  pageNotes().hlsAt = 0;
  await trigger.look();
  assert.equal(load.mock.callCount(), 1);
});

test("a page without signaling looks for the cause from 4 MiB, and with `patienceMs` from 1 MiB", async (t) => {
  Object.assign(globalThis, {
    addEventListener() {},
    removeEventListener() {},
    document: { querySelectorAll: () => [] },
  });
  const stopping = new AbortController();
  t.after(() => stopping.abort());
  const looks = async (bytes: number, options = {}) => {
    const load = t.mock.fn(async () => ({ advise: async () => [] }));
    await new AdviceTrigger(
      {
        stats: { ...statsOf({}), originBytes: bytes, tracker: "down" },
        lists: () => false,
        on() {},
      } as never,
      { options: { signal: "wss://signal.example", ...options }, version: VERSION, hasPlayer: false },
      { load, signal: stopping.signal },
    ).look();
    return load.mock.callCount() > 0;
  };
  const patient = { patienceMs: 3000 };
  assert.deepEqual([await looks(4 * MIB - 1), await looks(4 * MIB)], [false, true]);
  assert.deepEqual([await looks(MIB - 1, patient), await looks(MIB, patient)], [false, true]);
});
