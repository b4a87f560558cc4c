import assert from "node:assert/strict";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { FileDeadlines } from "#sdk/client/deadlines.ts";
import type { Effect } from "#sdk/engine/io.ts";
import type { RequestFrame } from "#sdk/protocol/frames/request.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { CHUNK, peerNo, Stage } from "#test/support/engine/stage.ts";
import { casesOf } from "#test/support/full.ts";

const SIZE_BYTES = 24 * MIB;
const FILE = simContent(1, [SIZE_BYTES]);
const DOWNLINK = 2 * MIB;
const PEER_RATE = MIB;
const PLAIN_MS = (SIZE_BYTES * second) / DOWNLINK;
const STEP_MS = 20;
const PEER = peerNo(1);

interface Device {
  /** A peer's byte displaces so many of the origin's: 1 for the downlink alone, more if the CPU is the limit. */
  readonly peerCost: number;
  /** The download continues a response whose rate is known. */
  readonly isRest?: boolean;
  /** Nothing arrives for so long at the start. */
  readonly frozenMs?: number;
  /** The origin's rate at this time, if it is below the downlink's. */
  readonly originRate?: (ms: number) => number;
}

/** Downloads a file in virtual time, beside a peer that has all of it. */
function download({ peerCost, isRest, frozenMs = 0, originRate = () => DOWNLINK }: Device) {
  const stage = new Stage({ minChunkBytes: 16 * KIB, firstWindowBytes: 2 * MIB });
  const fetches = new Map<number, { next: number; end: number }>();
  const requested: number[] = [];
  let queue: RequestFrame[] = [];
  let [elapsedMs, peerCredit, originCredit, peerBytes, isDone] = [0, 0, 0, 0, false];
  const perform = (effect: Effect) => {
    if (effect.type === "verify") stage.verifies(effect.piece, FILE);
    else if (effect.type === "cancel-origin") fetches.delete(effect.fetch);
    else if (effect.type === "fetch-origin") {
      fetches.set(effect.fetch, { next: effect.first, end: effect.first + effect.count });
      requested.push(effect.count * CHUNK);
    } else if (effect.type === "deliver") {
      isDone ||= effect.end === SIZE_BYTES;
      stage.input({ type: "consumed", want: effect.want, position: effect.end });
    } else if (effect.type === "send") {
      const { frame } = effect;
      if (frame.type === "request") queue.push(frame);
      if (frame.type === "cancel") queue = queue.filter(({ request }) => request !== frame.request);
    }
  };
  const measure = () => {
    const speed = { bytesPerSecond: originRate(elapsedMs), responseMs: STEP_MS, trustedMs: 3000 };
    stage.input({ type: "origin-measured", speed });
  };
  const runPeer = () => {
    peerCredit = queue.length > 0 ? peerCredit + (PEER_RATE * STEP_MS) / second : 0;
    for (let [next] = queue; next && peerCredit >= next.length; [next] = queue) {
      queue.shift();
      peerCredit -= next.length;
      peerBytes += next.length;
      originCredit -= peerCost * next.length;
      stage.answers(PEER, next);
    }
  };
  const runOrigin = () => {
    originCredit += (DOWNLINK * STEP_MS) / second;
    const [fetch, range] = [...fetches][0] ?? [];
    if (fetch === undefined || !range) originCredit = Math.min(0, originCredit);
    else if (originCredit >= (CHUNK * DOWNLINK) / originRate(elapsedMs)) {
      originCredit -= (CHUNK * DOWNLINK) / originRate(elapsedMs);
      stage.input({ type: "origin-piece", fetch, piece: range.next++, data: { byteLength: CHUNK } });
      if (range.next === range.end && fetches.delete(fetch)) stage.input({ type: "origin-done", fetch });
    }
    originCredit = Math.max(originCredit, -CHUNK * peerCost);
  };

  stage.input({ type: "tracker", tracker: { state: "down" } });
  stage.add(FILE);
  stage.meet(PEER, { content: FILE, have: Array.from({ length: SIZE_BYTES / CHUNK }, (_, piece) => piece) });
  measure();
  const deadline = new FileDeadlines({ maxSlowdown: 1.1 }, 0).next(0, isRest ? { origin: DOWNLINK } : {});
  stage.want({ content: FILE.content, end: SIZE_BYTES }, deadline);
  for (; !isDone && elapsedMs < 10 * PLAIN_MS; elapsedMs += STEP_MS) {
    if (elapsedMs % 200 === 0) measure();
    if (elapsedMs >= frozenMs) {
      runPeer();
      runOrigin();
    }
    stage.wait(STEP_MS);
    for (let effect = stage.effects.shift(); effect; effect = stage.effects.shift()) perform(effect);
  }
  return { slowdown: elapsedMs / PLAIN_MS, offload: peerBytes / SIZE_BYTES, requested };
}

for (const [what, isRest, limit] of casesOf([
  ["a download", false, 1.12],
  ["the rest of a response", true, 1.08],
] as const)) {
  test(`${what} that falls behind on a busy device ends with one origin request, in time`, () => {
    const { slowdown, offload, requested } = download({ peerCost: 1.5, isRest });
    assert.ok(slowdown <= limit, `It took ${slowdown} times as long.`);
    assert.ok(offload > 0.03, `The offload is ${offload}.`);
    assert.ok((requested.at(-1) ?? 0) > SIZE_BYTES / 2, `Requests: ${requested}`);
  });

  test(`${what} that keeps up uses its peer to the end`, () => {
    const { slowdown, offload } = download({ peerCost: 1, isRest });
    assert.ok(
      slowdown <= limit && offload > 0.45,
      `${slowdown} times as long, with an offload of ${offload}`,
    );
  });
}

test("a download that catches up after a slow start keeps its peer", () => {
  const { slowdown, offload } = download({ peerCost: 0, isRest: true, frozenMs: 700 });
  assert.ok(slowdown < 1.08 && offload > 0.3, `${slowdown} times as long, with an offload of ${offload}`);
});

test("peers continue if it was the origin that has slowed down", () => {
  const originRate = (ms: number) => (ms < second ? DOWNLINK : DOWNLINK / 10);
  const { offload } = download({ peerCost: 1, isRest: true, originRate });
  assert.ok(offload > 0.6, `The offload is ${offload}.`);
});
