import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { type TestContext, test } from "node:test";
import { isProbe } from "#test/support/test-origin-log.ts";
import { storedKeys, waitUntilJoined } from "../e2e/site/support/whole-files.ts";
import { controlled, get, openWorkerStage } from "../e2e/site/support/worker-page.ts";
import { restoreDatabase } from "./database.ts";
import { type Files, fixture } from "./fixture.ts";

const released = fixture<{
  origin: string;
  cacheControl: string;
  manifest: string;
  files: Files;
  database: object;
}>("site-visitor");
const LARGE = "/assets/large.bin";
const COMPLETE = [LARGE, "/assets/small.bin"];
/** The store has its pieces 2 to 6, of 19. */
const INCOMPLETE = "/assets/partial.bin";

test("a visitor returns with what a released page and its Service Worker stored", async (t) => {
  const { page, origin } = await returningVisitor(t);

  for (const path of COMPLETE)
    await t.test(`the page's fetch gets ${path} without a download`, async () => {
      assert.equal((await get(page, path)).hash, hashOf(path));
      const downloads = origin.log.requests(path).filter(({ bytes, range }) => bytes > 0 && !isProbe(range));
      assert.deepEqual(downloads, []);
    });

  await t.test(
    "the pieces of the large file become one record, which is served without a download too",
    async () => {
      await waitUntilJoined(page);
      // Three pieces of the small file, and five of the incomplete one.
      assert.equal((await storedKeys(page)).length, 1 + 3 + 5);
      origin.log.reset();
      assert.equal((await get(page, LARGE)).hash, hashOf(LARGE));
      assert.equal(origin.log.bytes(LARGE), 0);
    },
  );

  await t.test("it gets all of a file of which only some pieces are stored", async () => {
    assert.equal((await get(page, INCOMPLETE)).hash, hashOf(INCOMPLETE));
  });
});

/** The released site and database, and a page that the current Service Worker controls. */
async function returningVisitor(t: TestContext) {
  const stage = await openWorkerStage({ sizes: { "unused.bin": 1 }, cacheControl: released.cacheControl });
  t.after(() => stage.close());
  const { origin } = stage;
  const localized = (text: string): string => text.replaceAll(released.origin, origin.url);
  for (const [path, bytes] of Object.entries(released.files)) origin.files.set(path, bytes);
  origin.files.set("/rivulet.json", Buffer.from(localized(released.manifest)));
  const { page } = await stage.open("/blank.html");
  await restoreDatabase(page, released.database, localized);
  await page.goto(`${origin.url}/worker.html`);
  assert.ok(await controlled(page));
  return { page, origin };
}

function hashOf(path: string): string {
  return createHash("sha256")
    .update(released.files[path] ?? "")
    .digest("hex");
}
