import type { Page } from "puppeteer-core";
import { besideEngine } from "./beside-engine.ts";

/**
 * From now on all data channels of the page together send at most this many bytes a second, whichever engine's they are.
 * `bufferedAmount` and `bufferedamountlow` report that uplink's queue, and a channel's messages stay in order. A message
 * of up to 1 KiB costs nothing on an idle channel. Must be called before the page is opened.
 */
export async function limitUplink(page: Page, bytesPerSecond: number): Promise<void> {
  await besideEngine(
    page,
    (rate) => {
      const { prototype } = RTCDataChannel;
      const { send } = prototype;
      const setRealThreshold = Object.getOwnPropertyDescriptor(prototype, "bufferedAmountLowThreshold")?.set;
      const waiting = new WeakMap<RTCDataChannel, number>();
      const thresholds = new WeakMap<RTCDataChannel, number>();
      const line: (() => void)[] = [];
      let freeAt = 0;
      // The real channel's buffer has already passed the uplink. Counted again, it would look like a queue on an idle link.
      Object.defineProperties(prototype, {
        bufferedAmount: {
          get(this: RTCDataChannel) {
            return waiting.get(this) ?? 0;
          },
        },
        bufferedAmountLowThreshold: {
          get(this: RTCDataChannel) {
            return thresholds.get(this) ?? 0;
          },
          set(this: RTCDataChannel, bytes: number) {
            thresholds.set(this, bytes);
          },
        },
      });
      prototype.send = function (this: RTCDataChannel, data: ArrayBuffer | ArrayBufferView<ArrayBuffer>) {
        // Never reached, so that the real channel fires no `bufferedamountlow` of its own.
        setRealThreshold?.call(this, 2 ** 30);
        const view = ArrayBuffer.isView(data)
          ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
          : new Uint8Array(data);
        if (view.byteLength <= 1024 && this.bufferedAmount === 0) return send.call(this, view);
        // As a channel does: what is sent later is what was given now.
        const bytes = view.slice();
        waiting.set(this, this.bufferedAmount + bytes.byteLength);
        line.push(() => {
          const { bufferedAmount: before, bufferedAmountLowThreshold: threshold } = this;
          waiting.set(this, before - bytes.byteLength);
          if (this.readyState === "open") send.call(this, bytes);
          if (before > threshold && this.bufferedAmount <= threshold)
            this.dispatchEvent(new Event("bufferedamountlow"));
        });
        freeAt = Math.max(freeAt, performance.now()) + (bytes.byteLength * 1000) / rate;
        // Delays are truncated to whole milliseconds, so timers may overtake each other: each sends the oldest message.
        setTimeout(() => line.shift()?.(), freeAt - performance.now());
      } as RTCDataChannel["send"];
    },
    bytesPerSecond,
  );
}
