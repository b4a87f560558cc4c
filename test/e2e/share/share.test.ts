import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { fullTest } from "../../support/full.ts";
import { openShareStage, type ShareStage } from "../../support/pages/share-stage.ts";
import { assertFolderArrives } from "./support/folder-transfer.ts";
import { receiveOn, sendFrom, whole, wrongBytes } from "./support/share-visit.ts";

let stage: ShareStage;
before(async () => {
  stage = await openShareStage();
});
after(() => stage?.close());

test("Chromium gets a folder from Chromium, every byte right, and keeps it on disk", async () => {
  await assertFolderArrives(stage, await stage.open(), await stage.open());
});

fullTest("a receiver passes the files on from its disk when the sender has gone", async () => {
  const files = [{ path: "video.bin", sizeBytes: 1_500_000, seed: 4 }];
  const [sender, first, second] = [await stage.open(), await stage.open(), await stage.open()];
  const link = await sendFrom(sender, stage, { files });
  await receiveOn(first, link, stage);
  await whole(first);
  await sender.close();
  await receiveOn(second, link, stage);
  await whole(second);
  assert.deepEqual(await wrongBytes(second, files), [0]);
});
