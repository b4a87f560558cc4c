import assert from "node:assert/strict";
import { test } from "node:test";
import { openShareStage } from "../../support/pages/share-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { problemsOf, progressOf, receiveOn, sendFrom, whole, wrongBytes } from "./support/share-visit.ts";

interface Channel {
  readonly channel: RTCDataChannel;
  chunks: number;
}

declare const window: Window & { channels: Channel[]; isLossy: boolean };

const FILES = [{ path: "large.bin", sizeBytes: 8_000_000, seed: 1 }];

/** Runs in the sender. Delays each channel's messages as loss does: an uneven rate, and stalls for retransmissions. */
function emulateLoss(): void {
  const { send } = RTCDataChannel.prototype;
  const gapsMs = [30, 65, 100, 250, 45, 150];
  const states = new Map<RTCDataChannel, Channel & { freeAt: number; queue: Uint8Array<ArrayBuffer>[] }>();
  Object.assign(window, { channels: [], isLossy: true });
  RTCDataChannel.prototype.send = function (this: RTCDataChannel, data: Uint8Array) {
    const state = states.get(this) ?? { channel: this, chunks: 0, freeAt: 0, queue: [] };
    if (!states.has(this)) window.channels.push(state);
    states.set(this, state);
    const now = performance.now();
    const isChunk = data[0] === 0x0a;
    const busyMs = isChunk ? (gapsMs[state.chunks++ % gapsMs.length] ?? 0) : 0;
    state.freeAt = Math.max(state.freeAt, now) + (window.isLossy ? busyMs : 0);
    state.queue.push(new Uint8Array(data));
    setTimeout(
      () => {
        const bytes = state.queue.shift();
        if (bytes && this.readyState === "open") send.call(this, bytes);
      },
      state.freeAt - now + 20,
    );
  } as RTCDataChannel["send"];
}

test("under loss a share flows over six connections, and arrives whole when one of them is closed", async () => {
  const stage = await openShareStage();
  try {
    const [sender, receiver] = [await stage.open(), await stage.open()];
    await sender.page.evaluate(emulateLoss);
    await receiveOn(receiver, await sendFrom(sender, stage, { files: FILES }), stage);
    await waitFor(
      () => sender.page.evaluate(() => window.channels.filter(({ chunks }) => chunks > 1).length),
      {
        until: (used) => used >= 6,
        seconds: 60,
        otherwise: "Chunks did not flow over six connections",
      },
    );
    await sender.page.evaluate(() => {
      window.channels.at(-1)?.channel.close();
      window.isLossy = false;
    });
    await whole(receiver);
    assert.deepEqual(await wrongBytes(receiver, FILES), [0]);
    assert.equal(await sender.page.evaluate(() => window.channels[0]?.channel.readyState), "open");
    assert.equal((await progressOf(receiver))?.peers.length, 1);
    assert.deepEqual([await problemsOf(sender), await problemsOf(receiver)], [[], []]);
  } finally {
    await stage.close();
  }
});
