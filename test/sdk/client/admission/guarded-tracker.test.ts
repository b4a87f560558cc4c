import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ContentId } from "#sdk/base/ids.ts";
import { minute, second } from "#sdk/base/time.ts";
import { GuardedTracker } from "#sdk/client/admission/guarded-tracker.ts";
import { Tokens } from "#sdk/client/admission/tokens.ts";
import type { TrackerEvents } from "#sdk/engine/ports.ts";
import { syncSha256 } from "#sdk/platform/sync-sha256.ts";
import { refusal } from "#sdk/platform/tracker/connection.ts";
import { peerNo } from "../../../support/engine/stage.ts";
import { contentNo, dialNo } from "../../../support/signaling/identities.ts";

const [TITLE, TRACK, FILE] = [contentNo(1), contentNo(2), contentNo(3)];
const BOB = peerNo(2);
const ANNOUNCEMENT = { want: 1, complete: false };
const settled = () => new Promise(setImmediate);

/** A guarded tracker in virtual time, whose server the test plays. */
async function stage(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(performance, "now", () => 0);
  const page = {
    token: "first",
    admitted: [] as readonly ContentId[],
    events: [] as string[],
    isConnected: true,
  };
  const connections: {
    events: TrackerEvents;
    token?: string;
    swarms: ContentId[];
    vouches: number;
    isClosed?: true;
  }[] = [];
  const ignore = () => undefined;
  const tracker = new GuardedTracker(
    {
      tokens: new Tokens(() => page.token),
      sha256: async (bytes) => syncSha256(bytes),
      titleOf: (swarm) =>
        swarm === FILE
          ? undefined
          : { url: `https://cdn.example/${swarm}`, admits: swarm === TITLE ? [TITLE] : [] },
      isConnected: () => page.isConnected,
      admit: (_, contents) => Object.assign(page, { admitted: contents }),
      open: (events, token) => {
        const connection: (typeof connections)[number] = { events, swarms: [], vouches: 0 };
        connections.push(connection);
        if (typeof token === "function")
          void Promise.resolve(token()).then((text) => Object.assign(connection, { token: text }));
        return {
          announce: (swarm) => connection.swarms.push(swarm),
          vouch: () => connection.vouches++,
          close: () => Object.assign(connection, { isClosed: true }),
          leave: ignore,
          introduce: ignore,
        };
      },
    },
    {
      onReached: ignore,
      onPeers: ignore,
      onIntroduction: ignore,
      onUnknownPeer: ignore,
      onUp: () => page.events.push("up"),
      onDown: () => page.events.push("down"),
      onRefused: ({ code }) => page.events.push(code),
    },
  );
  t.after(() => tracker.close());
  const server = () => connections.at(-1) ?? assert.fail();
  const welcome = async (expiresInMs = 10 * minute, allows = true) => {
    server().events.onGuard?.({ expiresInMs });
    server().events.onUp();
    await settled();
    for (const swarm of allows ? server().swarms : []) server().events.onPeers(swarm, [], minute);
  };
  for (const swarm of [TITLE, TRACK, FILE]) tracker.announce(swarm, ANNOUNCEMENT);
  await settled();
  return {
    page,
    tracker,
    connections,
    server,
    welcome,
    dial: () => tracker.introduce({ to: BOB, content: TRACK, dial: dialNo(1), signal: { type: "offer" } }),
    vouch: (expiresInMs: number, swarms = server().swarms) =>
      server().events.onVouched?.({ type: "vouched", peer: BOB, swarms, expiresInMs }),
    async wait(ms: number) {
      for (let left = ms; left > 0; left -= second / 2) {
        t.mock.timers.tick(second / 2);
        await Promise.resolve();
      }
      await settled();
    },
  };
}

test("only guarded twins of titles and tracks are announced, and only a title admits", async (t) => {
  const { page, server, welcome, dial, vouch } = await stage(t);
  assert.equal(server().swarms.length, 0);
  await welcome();
  assert.deepEqual(
    server().swarms.map((swarm) => [TITLE, TRACK, FILE].includes(swarm)),
    [false, false],
  );
  dial();
  vouch(minute, server().swarms.slice(1));
  assert.deepEqual(page.admitted, []);
  vouch(minute);
  assert.deepEqual(page.admitted, [TITLE]);
});

test("a swarm that is left before its id is computed is not joined, and one that is announced twice is joined once", async (t) => {
  const { tracker, server, welcome } = await stage(t);
  const welcomed = welcome();
  tracker.leave(TRACK);
  tracker.announce(TITLE, ANNOUNCEMENT);
  await welcomed;
  assert.equal(server().swarms.length, 1);
});

test("an admission outlasts the signaling server, and ends with the peer's token", async (t) => {
  const { page, server, welcome, dial, vouch, wait } = await stage(t);
  await welcome();
  dial();
  vouch(2 * minute);
  server().events.onDown();
  await wait(2 * minute - second);
  assert.deepEqual(page.admitted, [TITLE]);
  await wait(second);
  assert.deepEqual(page.admitted, []);
});

test("an admission is extended before it ends, and forgotten after the peer has left", async (t) => {
  const { page, server, welcome, dial, vouch, wait } = await stage(t);
  await welcome(60 * minute);
  dial();
  vouch(2 * minute);
  await wait(110 * second);
  assert.ok(server().vouches > 1);
  vouch(60 * minute);
  await wait(minute);
  assert.deepEqual(page.admitted, [TITLE]);
  page.isConnected = false;
  await wait(10 * minute);
  assert.deepEqual(page.admitted, []);
});

test("the next token replaces the connection before the expiry, without a down, and the same token does not", async (t) => {
  const { page, connections, welcome, wait } = await stage(t);
  await welcome(2 * minute);
  await wait(70 * second);
  assert.equal(connections.length, 1);
  page.token = "second";
  await wait(30 * second);
  await welcome();
  assert.deepEqual(
    connections.map(({ token, swarms, isClosed }) => [token, swarms.length, isClosed]),
    [
      ["first", 2, true],
      ["second", 2, undefined],
    ],
  );
  assert.deepEqual(page.events, ["up"]);
});

test("a refused title gets another token once, and is then reported once; a refused track is not", async (t) => {
  const { page, connections, server, welcome } = await stage(t);
  const refuse = async (index: number) => {
    const about = { content: server().swarms[index] ?? assert.fail() };
    server().events.onRefused(refusal({ type: "error", code: "content-not-allowed", message: "", about }));
    await settled();
  };
  await welcome(minute, false);
  page.token = "second";
  await refuse(1);
  assert.equal(connections.length, 1);
  await refuse(0);
  assert.deepEqual([server().token, page.events], ["second", ["up"]]);
  await welcome(minute, false);
  page.token = "third";
  await refuse(0);
  await refuse(0);
  assert.deepEqual([server().token, page.events], ["second", ["up", "signaling-refused"]]);
});

test("a title that is refused twice under the old token gets the new one, and nothing is reported", async (t) => {
  const { page, server, welcome } = await stage(t);
  await welcome(minute, false);
  page.token = "second";
  const { events, swarms } = server();
  const about = { content: swarms[0] ?? assert.fail() };
  for (const _ of [1, 2])
    events.onRefused(refusal({ type: "error", code: "content-not-allowed", message: "", about }));
  await settled();
  assert.deepEqual([server().token, page.events], ["second", ["up"]]);
});
