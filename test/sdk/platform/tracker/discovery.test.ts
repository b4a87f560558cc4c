import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { parseContentId } from "#sdk/base/ids.ts";
import type { Tracker, TrackerEvents } from "#sdk/engine/ports.ts";
import { Discovery, type TrackerListener } from "#sdk/platform/tracker/discovery.ts";
import { CONTENT, dialId, peerId } from "../../../support/client/sample.ts";

const OTHER = parseContentId("d".repeat(64));

const TRACKER: Tracker = {
  announce: () => undefined,
  leave: () => undefined,
  introduce: () => undefined,
  close: () => undefined,
};

function open() {
  const found: { events?: TrackerEvents } = {};
  const line = new Discovery((events) => {
    found.events = events;
    return TRACKER;
  });
  assert.ok(found.events);
  const received: unknown[][] = [];
  const listener: TrackerListener = {
    onReached: () => received.push(["reached"]),
    onState: (state) => received.push(["state", state]),
    onPeers: (...event) => received.push(["peers", ...event]),
    onIntroduction: (introduction) => received.push(["introduction", introduction]),
    onUnknownPeer: (...event) => received.push(["unknown", ...event]),
    onRefused: (error) => received.push(["refused", error.message]),
  };
  return { line, events: found.events, received, listener };
}

const REFUSAL = new RivuletError("signaling-refused", "This page is not welcome.");
const INTRODUCTION = { from: peerId("b"), content: CONTENT, dial: dialId("1"), signal: {} };

test("a late listener receives the state immediately", () => {
  for (const last of ["connecting", "up", "down"] as const) {
    const { line, events, received, listener } = open();
    assert.equal(line.state, "connecting");
    if (last !== "connecting") events.onUp();
    if (last === "down") events.onDown();
    assert.equal(line.state, last);
    line.listen(listener);
    assert.deepEqual(received, [["state", last]]);
  }
});

test("a refusal before there was a listener is reported once", () => {
  const { line, events, received, listener } = open();
  events.onRefused(REFUSAL);
  events.onDown();
  line.listen(listener);
  line.listen(listener);
  assert.deepEqual(received, [
    ["state", "down"],
    ["refused", REFUSAL.message],
    ["state", "down"],
  ]);
});

test("other events before there was a listener are dropped", () => {
  const { line, events, received, listener } = open();
  events.onPeers(CONTENT, [], 1000);
  events.onIntroduction(INTRODUCTION);
  events.onUnknownPeer(peerId("b"), dialId("1"));
  line.listen(listener);
  assert.deepEqual(received, [["state", "connecting"]]);
});

test("that the tracker was reached is reported during the first attempt only, also to a late listener", () => {
  const { line, events, received, listener } = open();
  events.onReached();
  line.listen(listener);
  events.onReached();
  events.onDown();
  events.onReached();
  assert.deepEqual(received, [["state", "connecting"], ["reached"], ["reached"], ["state", "down"]]);
});

test("every event is passed on to the listener", () => {
  const { line, events, received, listener } = open();
  line.listen(listener);
  received.length = 0;
  const candidates = [{ peer: peerId("b"), complete: true }];
  events.onUp();
  events.onPeers(CONTENT, candidates, 1000, 2);
  events.onIntroduction(INTRODUCTION);
  events.onUnknownPeer(peerId("b"), dialId("1"));
  events.onRefused(REFUSAL);
  events.onDown();
  assert.deepEqual(received, [
    ["state", "up"],
    ["peers", CONTENT, candidates, 1000, 2],
    ["introduction", INTRODUCTION],
    ["unknown", peerId("b"), dialId("1")],
    ["refused", REFUSAL.message],
    ["state", "down"],
  ]);
});

test("a tracker connects only while it is allowed to", () => {
  const made: string[] = [];
  const line = new Discovery(
    () => {
      const name = `link ${made.length + 1}`;
      made.push(name);
      return {
        announce: (_content, { want }) => made.push(`${name}: announce, want ${want}`),
        leave: () => made.push(`${name}: leave`),
        introduce: () => made.push(`${name}: introduce`),
        close: () => made.push(`${name}: close`),
      };
    },
    [],
    false,
  );
  assert.deepEqual([line.state, made], ["off", []]);
  const act = () => {
    line.introduce({ to: peerId("b"), content: CONTENT, dial: dialId("1"), signal: {} });
    line.leave(OTHER);
  };
  line.announce(CONTENT, { want: 1, complete: false });
  line.announce(CONTENT, { want: 2, complete: false });
  line.announce(OTHER, { want: 3, complete: false });
  act();
  line.allow(true);
  line.allow(true);
  assert.deepEqual(made.splice(0), ["link 1", "link 1: announce, want 2"]);
  assert.equal(line.state, "connecting");
  act();
  line.allow(false);
  line.allow(false);
  act();
  assert.deepEqual(made.splice(0), ["link 1: introduce", "link 1: leave", "link 1: close"]);
  assert.equal(line.state, "off");
});

test("the listener receives the states of each connection", () => {
  const opened: TrackerEvents[] = [];
  const line = new Discovery((events) => {
    opened.push(events);
    return TRACKER;
  });
  const states: string[] = [];
  const ignore = () => undefined;
  const rest = { onPeers: ignore, onIntroduction: ignore, onUnknownPeer: ignore, onRefused: ignore };
  line.listen({ ...rest, onReached: () => states.push("reached"), onState: (state) => states.push(state) });
  opened[0]?.onUp();
  line.allow(false);
  line.allow(true);
  opened[1]?.onReached();
  opened[1]?.onUp();
  assert.deepEqual(states, ["connecting", "up", "off", "connecting", "reached", "up"]);
});
