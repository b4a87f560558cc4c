import assert from "node:assert/strict";
import { isFull } from "#test/support/full.ts";
import type { SharePage, ShareStage } from "#test/support/pages/share-stage.ts";
import { receiveOn, sendFrom, whole, wrongBytes } from "./share-visit.ts";

const FILES = [
  // A page hashes 4 MiB at a time.
  { path: "Urlaub/video.bin", sizeBytes: isFull ? 4_500_000 : 300_000, seed: 1 },
  { path: "Urlaub/фото/a.jpg", sizeBytes: 70_000, seed: 2 },
  { path: "Urlaub/leer.txt", sizeBytes: 0, seed: 3 },
];

/** Sends a folder, which the receiver must still have at its next visit. Closes both pages. */
export async function assertFolderArrives(
  stage: ShareStage,
  sender: SharePage,
  receiver: SharePage,
): Promise<void> {
  const link = await sendFrom(sender, stage, { files: FILES });
  await receiveOn(receiver, link, stage);
  await whole(receiver);
  assert.deepEqual(await wrongBytes(receiver, FILES), [0, 0, 0]);
  await receiver.page.evaluate(() => Reflect.get(window, "received").stop());
  await sender.close();
  // No peer is left, so everything has to come from the disk.
  const again = await stage.open({ context: receiver.context });
  await receiveOn(again, link, stage);
  await whole(again);
  assert.deepEqual(await wrongBytes(again, FILES), [0, 0, 0]);
  await receiver.close();
}
