import type { TestContext } from "node:test";
import { openNodePlatform } from "#sdk/platform/node/peer-platform.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { sendShare } from "#sdk/share/transfer/send.ts";
import { checkShareSettings } from "#sdk/share/transfer/share.ts";
import { MemorySource } from "#test/support/share/memory-disk.ts";
import { someBytes } from "#test/support/share/share-lab.ts";

/** One batch of hashes: 16 pieces of 64 KiB. */
export const HALF_BYTES = 16 * 65_536;

/** Shares `video.bin` over WebRTC, but has only its first half to send until `release` is called. */
export async function sendFirstHalf(t: TestContext, signal: string) {
  const bytes = someBytes(2 * HALF_BYTES);
  const source = new MemorySource({ "video.bin": bytes });
  const released = deferred();
  let batches = 0;
  source.pause = () => (++batches === 1 ? Promise.resolve() : released.promise);
  const platform = await openNodePlatform();
  const settings = checkShareSettings({ signal }, { others: [], pageUrl: "http://localhost/" });
  const share = await sendShare({ source, settings, platform });
  t.after(() => share.stop().then(() => platform.close()));
  return { bytes, share, token: share.token, release: released.resolve };
}
