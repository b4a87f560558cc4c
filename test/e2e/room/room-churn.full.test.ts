import assert from "node:assert/strict";
import { test } from "node:test";
import { newRoomLink } from "#sdk/room/link.ts";
import { openRoomStage, type RoomPageGlobals } from "#test/support/pages/room-stage.ts";

declare const window: RoomPageGlobals & { connections: { made: number; refused: number } };

const VISITS = 600;
const AT_A_TIME = 20;

/** Chromium counts closed connections until they are collected, and refuses more than 500. */
function countConnections(): void {
  window.connections = { made: 0, refused: 0 };
  globalThis.RTCPeerConnection = new Proxy(RTCPeerConnection, {
    construct(Connection, [configuration]) {
      window.connections.refused++;
      const connection = new Connection(configuration);
      window.connections.refused--;
      window.connections.made++;
      return connection;
    },
  });
}

test("one page joins and leaves 600 times, and another sees each visit", {
  timeout: 600_000,
}, async (context) => {
  const stage = await openRoomStage();
  context.after(stage.close);
  const [host, guest] = [await stage.open(), await stage.open()];
  for (const { page } of [host, guest]) await page.evaluate(countConnections);
  const link = newRoomLink();
  await host.join(link);
  await host.page.evaluate(() => window.room.ready);

  for (let first = 0; first < VISITS; first += AT_A_TIME)
    await guest.page.evaluate(
      async ({ link, signal, first, count }) => {
        for (let visit = first; visit < first + count; visit++) {
          const room = window.joinRoom(link, { signal });
          const to = await new Promise<string>((resolve) => room.on("join", ({ id }) => resolve(id)));
          await room.topic("chat").send(visit, { to });
          await room.leave();
        }
      },
      { link, signal: stage.signalUrl, first, count: AT_A_TIME },
    );

  await host.sees(0);
  const { joins, leaves, messages } = await host.record();
  assert.deepEqual(
    messages.map(({ value }) => value),
    [...Array(VISITS).keys()],
  );
  assert.deepEqual([joins.length, leaves.length], [VISITS, VISITS]);
  for (const { page } of [host, guest]) {
    const { made, refused } = await page.evaluate(() => window.connections);
    context.diagnostic(`${made} connections made, ${refused} refused`);
    assert.ok(made >= VISITS);
    assert.equal(refused, 0);
  }
});
