import assert from "node:assert/strict";
import { test } from "node:test";
import type { EngineOptions } from "#sdk/engine/options.ts";
import { ALL, CONTENT, of, peerNo, Stage, sent } from "../../../support/engine/stage.ts";

const PEER = peerNo(1);
const LENGTH = 16_384;

/** The peer requests 800 kB/s, with at most eight requests pending. Returns the pings, and the bytes uploaded in each second. */
function upload(
  roundTripMs: (second: number) => number,
  seconds: number,
  options: Partial<EngineOptions> = {},
) {
  const stage = new Stage({ uplinkFreeBytesPerSecond: 3e6, ...options });
  stage.add(CONTENT, ALL);
  stage.meet(PEER, { wants: true });
  const pongs = new Map<number, number>();
  const rates = Array<number>(seconds).fill(0);
  let [seen, requests, pending] = [0, 0, 0];
  for (let ms = 0; ms < 1000 * seconds; ms += 5) {
    const second = Math.floor(ms / 1000);
    if (ms % 20 === 0 && pending < 8) {
      pending++;
      stage.receives(PEER, {
        type: "request",
        handle: 1,
        request: ++requests,
        piece: 0,
        offset: 0,
        length: LENGTH,
      });
    }
    for (const [request, at] of pongs)
      if (at <= ms && pongs.delete(request)) stage.receives(PEER, { type: "pong", handle: 0, request });
    for (; seen < stage.effects.length; seen++) {
      const effect = stage.effects.slice(seen, seen + 1);
      for (const { request } of sent(effect, "ping")) pongs.set(request, ms + roundTripMs(second));
      for (const { read } of of(effect, "read")) {
        stage.input({ type: "read", read, data: { byteLength: LENGTH } });
        rates[second] = (rates[second] ?? 0) + LENGTH;
        pending--;
      }
    }
    stage.wait(5);
  }
  return { rates, pings: sent(stage.effects, "ping").length };
}

test("late pongs slow uploads down, but not for good if the round trip has simply become longer", () => {
  const { rates, pings } = upload((second) => (second < 5 ? 30 : 130), 30);
  assert.ok(Number(rates[4]) > 800_000 && Number(rates[8]) < 700_000, `${rates}`);
  assert.ok(Number(rates.at(-1)) > 800_000, `${rates}`);
  assert.ok(pings <= 4 * 30 + 1, `${pings} pings`);
});

test("a distant peer's pongs may be a round trip late", () => {
  const { rates } = upload((second) => (second < 2 ? 100 : 200), 10);
  assert.ok(
    rates.every((rate) => rate > 800_000),
    `${rates}`,
  );
});

test("an engine that does not pace sends no such pings", () => {
  assert.equal(upload(() => 30, 2, { uplinkFreeBytesPerSecond: 0 }).pings, 0);
});

test("the only receiver's pongs may be as late as its own downloads make them", () => {
  const { rates } = upload((second) => (second < 2 ? 30 : 110), 10);
  assert.ok(
    rates.every((rate) => rate > 800_000),
    `${rates}`,
  );
});
