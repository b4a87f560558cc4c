import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { minute } from "#sdk/base/time.ts";
import { receive } from "#sdk/share/browser/index.ts";
import { ShareWorker } from "#sdk/share/browser/worker-client.ts";
import { playBrowser } from "#test/support/platform/played-browser.ts";
import { inLab } from "#test/support/share/share-lab.ts";

class SilentSocket extends EventTarget {
  close(): void {}
}

test("each download has the worker delete the shares that were not used for two weeks", (t) =>
  inLab(async (lab) => {
    const { token } = await lab.send({ "a.txt": new Uint8Array(1) });
    const location = new URL("https://site.example/");
    playBrowser(t, {
      location,
      WebSocket: SilentSocket,
      RTCPeerConnection: class {},
      RTCDataChannel: class {},
    });
    const maxAgesMs: unknown[] = [];
    t.mock.method(ShareWorker.prototype, "call", async (name: string, args: { maxAgeMs?: number }) => {
      if (name === "forget") maxAgesMs.push(args.maxAgeMs);
      throw new RivuletError("storage-unavailable", "No disk.");
    });
    for (const _ of [1, 2]) {
      const received = await receive(`${location}#${token}`, {
        signal: "wss://signal.example",
        keepScreenOn: false,
      });
      await received.stop();
    }
    assert.deepEqual(maxAgesMs, Array(2).fill(14 * 24 * 60 * minute));
  }));
