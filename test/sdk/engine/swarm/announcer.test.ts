import assert from "node:assert/strict";
import { test } from "node:test";
import { Announcer } from "#sdk/engine/swarm/announcer.ts";
import { CONTENT } from "../../../support/engine/stage.ts";

const { content } = CONTENT;

test("peers are expected from an announce until its response or its timeout", () => {
  const announcer = new Announcer({ timeoutMs: 500 });
  announcer.tracker({ state: "up" }, 0);
  announcer.add(content, 0);
  assert.deepEqual(announcer.due(0), [content]);
  assert.equal(announcer.timeoutAt(content), 500);
  announcer.onResponse(content, 60_000, 100);
  assert.equal(announcer.timeoutAt(content), 0);
  assert.equal(announcer.wakeAt, 60_100);
});

test("no peers are expected from a tracker that is down, and for a limited time from one that is being connected", () => {
  const announcer = new Announcer({ timeoutMs: 500 });
  announcer.add(content, 0);
  announcer.tracker({ state: "connecting", timeoutMs: 800 }, 0);
  announcer.due(0);
  assert.equal(announcer.timeoutAt(content), 800);
  announcer.tracker({ state: "reached" }, 600);
  assert.equal(announcer.timeoutAt(content), 1100);
  announcer.tracker({ state: "up" }, 700);
  assert.equal(announcer.timeoutAt(content), 1200);
  announcer.tracker({ state: "down" }, 900);
  assert.equal(announcer.timeoutAt(content), 0);
});

test("the tracker cannot make us announce more often than every five seconds, but `announceBy` can", () => {
  const announcer = new Announcer({ timeoutMs: 500 });
  announcer.add(content, 0);
  announcer.due(0);
  announcer.onResponse(content, 1, 0);
  assert.equal(announcer.wakeAt, 5000);
  announcer.announceBy(content, 1000);
  assert.deepEqual(announcer.due(1000), [content]);
});

test("`announceBy` keeps `minIntervalMs` since the last announce", () => {
  const announcer = new Announcer({ timeoutMs: 500 });
  announcer.add(content, 0);
  announcer.announceBy(content, 0, 10_000);
  assert.deepEqual(announcer.due(0), [content]);
  announcer.onResponse(content, 60_000, 100);
  announcer.announceBy(content, 2000, 10_000);
  announcer.announceBy(content, 3000, 10_000);
  assert.deepEqual(announcer.due(9999), []);
  assert.deepEqual(announcer.due(10_000), [content]);
  announcer.announceBy(content, 25_000, 10_000);
  assert.deepEqual(announcer.due(25_000), [content]);
});

test("an announce without a response is retried", () => {
  const announcer = new Announcer({ timeoutMs: 500 });
  announcer.add(content, 0);
  announcer.due(0);
  assert.deepEqual(announcer.due(59_999), []);
  assert.deepEqual(announcer.due(60_000), [content]);
});
