import type { Page } from "puppeteer-core";
import { besideEngine } from "./beside-engine.ts";

/** Larger messages carry files, whichever program sends them. */
const DATA_FROM_BYTES = 4096;

/** From now on the page flips a bit in every message of data that it sends. Must be called before the page is opened. */
export async function flipBits(page: Page): Promise<void> {
  await besideEngine(
    page,
    (dataFromBytes) => {
      const { send } = RTCDataChannel.prototype;
      RTCDataChannel.prototype.send = function (
        this: RTCDataChannel,
        data: ArrayBuffer | ArrayBufferView<ArrayBuffer>,
      ) {
        const bytes = ArrayBuffer.isView(data)
          ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice()
          : new Uint8Array(data).slice();
        const at = bytes.byteLength >> 1;
        if (bytes.byteLength >= dataFromBytes) bytes[at] = (bytes[at] ?? 0) ^ 1;
        return send.call(this, bytes);
      } as RTCDataChannel["send"];
    },
    DATA_FROM_BYTES,
  );
}

/**
 * After this many messages of data the page sends nothing at all any more, though its connections stay open. Must be called
 * before the page is opened.
 */
export async function fallSilentAfter(page: Page, messages: number): Promise<void> {
  await besideEngine(
    page,
    (dataFromBytes, limit) => {
      const { send } = RTCDataChannel.prototype;
      let sent = 0;
      RTCDataChannel.prototype.send = function (
        this: RTCDataChannel,
        data: ArrayBuffer | ArrayBufferView<ArrayBuffer>,
      ) {
        if (data.byteLength >= dataFromBytes) sent++;
        if (sent <= limit) send.call(this, ArrayBuffer.isView(data) ? data : new Uint8Array(data));
      } as RTCDataChannel["send"];
    },
    DATA_FROM_BYTES,
    messages,
  );
}
