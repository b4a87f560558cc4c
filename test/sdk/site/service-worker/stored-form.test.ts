import assert from "node:assert/strict";
import { test } from "node:test";
import { isStoredForm } from "#sdk/site/service-worker/stored-form.ts";
import { listedOf, OTHER_BYTES, VIDEO_BYTES } from "#test/support/site/worker-stage.ts";

test("the stored form of a file is known by its first piece, and the response stays unread", async () => {
  const stored = await listedOf(VIDEO_BYTES);
  for (const bytes of [VIDEO_BYTES, OTHER_BYTES]) {
    const response = new Response(Buffer.from(bytes));
    assert.equal(await isStoredForm(response, stored), bytes === VIDEO_BYTES);
    assert.deepEqual(Buffer.from(await response.arrayBuffer()), Buffer.from(bytes));
  }
});
