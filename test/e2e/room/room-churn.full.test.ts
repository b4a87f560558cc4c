import assert from "node:assert/strict";
import { test } from "node:test";
import { newRoomLink } from "#sdk/room/link.ts";
import { openRoomStage, type RoomPageGlobals } from "#test/support/pages/room-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

declare const window: RoomPageGlobals & { connections: WeakRef<RTCPeerConnection>[] };

const VISITS = 20;

/** Chromium counts closed connections until they are collected, and refuses more than 500. */
function watchConnections(): void {
  window.connections = [];
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration?: RTCConfiguration) {
      super(configuration);
      window.connections.push(new WeakRef(this));
    }
  };
}

test(`one page joins and leaves ${VISITS} times, another sees each visit, and neither keeps the connections`, async (context) => {
  const stage = await openRoomStage();
  context.after(stage.close);
  const [host, guest] = [await stage.open(), await stage.open()];
  for (const { page } of [host, guest]) await page.evaluate(watchConnections);
  const link = newRoomLink();
  await host.join(link);
  await host.page.evaluate(() => window.room.ready);

  for (let visit = 0; visit < VISITS; visit++)
    await guest.page.evaluate(
      async ({ link, signal, visit }) => {
        const room = window.joinRoom(link, { signal });
        const to = await new Promise<string>((resolve) => room.on("join", ({ id }) => resolve(id)));
        await room.topic("chat").send(visit, { to });
        await room.leave();
      },
      { link, signal: stage.signalUrl, visit },
    );

  await host.sees(0);
  const { joins, leaves, messages } = await host.record();
  assert.deepEqual(
    messages.map(({ value }) => value),
    [...Array(VISITS).keys()],
  );
  assert.deepEqual([joins.length, leaves.length], [VISITS, VISITS]);
  for (const { page } of [host, guest]) {
    assert.ok((await page.evaluate(() => window.connections.length)) >= VISITS);
    const session = await page.createCDPSession();
    const countKept = async () => {
      await session.send("HeapProfiler.collectGarbage");
      return page.evaluate(() => window.connections.filter((each) => each.deref()).length);
    };
    // Chromium itself may keep a connection that was closed before ICE gathering had ended.
    await waitFor(countKept, { until: (kept) => kept < VISITS / 2, otherwise: "Connections are kept" });
  }
});
