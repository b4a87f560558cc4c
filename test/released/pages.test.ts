import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { blankPage, openStage } from "#test/support/pages/stage.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { restoreDatabase } from "./database.ts";
import { type Files, fixture } from "./fixture.ts";

const { plain } = fixture<{ plain: { text: string; files: Files } }>("manifests");
const { members } = fixture<{ members: Record<string, Record<string, string>> }>("names");
const database = fixture<{ origin: string }>("indexeddb");
const film = new TextDecoder().decode(plain.files["film.bin"]);

test("a visitor of a released page returns", async (t) => {
  const { page, origin, signalUrl } = await returningVisitor(t);

  await t.test("a file that a released page stored in IndexedDB is not fetched again", async () => {
    await page.goto(`${origin.url}/page.html`);
    await page.evaluate("Rivulet.current.ready");
    assert.ok((await page.evaluate("Rivulet.current.fetch('/film.bin').then((got) => got.text())")) === film);
    assert.equal(origin.log.bytes("/film.bin"), 0);
  });

  await t.test("window.Rivulet, its instance and its statistics have the released members", async () => {
    for (const [owner, types] of Object.entries(members)) {
      for (const [name, type] of Object.entries(types)) {
        await waitFor(() => page.evaluate(`"${name}" in ${owner} && typeof ${owner}.${name}`), {
          until: (found) => found === type,
          otherwise: `${owner}.${name} is no ${type}`,
        });
      }
    }
  });

  await t.test("a picture that is marked with the released attribute is shown, and says so", async () => {
    const html = `${blankPage(signalUrl, 'data-patience-ms="60000"')}<img data-rivulet="/pictures/café 1.svg">`;
    origin.files.set("/picture.html", Buffer.from(html));
    await page.goto(`${origin.url}/picture.html`);
    await waitFor(() => page.evaluate("document.querySelector('[data-rivulet-state=done]')?.naturalWidth"));
  });
});

test("the Service Worker serves that file after a probe", async (t) => {
  const { page, origin, signalUrl } = await returningVisitor(t);
  origin.files.set(
    "/rivulet-sw.js",
    readFileSync(new URL("../../packages/sdk/dist/rivulet-sw.js", import.meta.url)),
  );
  origin.files.set("/worker.html", Buffer.from(blankPage(signalUrl, 'data-worker="/rivulet-sw.js"')));
  await page.goto(`${origin.url}/worker.html`);
  await waitFor(() => page.evaluate("navigator.serviceWorker.controller !== null"));
  await page.evaluate("Rivulet.controlled");
  assert.ok((await page.evaluate("fetch('/film.bin').then((got) => got.text())")) === film);
  assert.deepEqual(
    origin.log.requests("/film.bin").map(({ range }) => range),
    ["bytes=0-0"],
  );
});

/** A site with the released manifest and the current scripts, and a blank page with the released database. */
async function returningVisitor(t: TestContext) {
  const stage = await openStage({ sizes: { "unused.bin": 1 } });
  t.after(() => stage.close());
  const { origin, signalUrl } = stage;
  for (const [path, bytes] of Object.entries(plain.files)) origin.files.set(`/${path}`, bytes);
  origin.files.set("/rivulet.json", Buffer.from(plain.text));
  const { page } = await stage.open("/blank.html");
  await restoreDatabase(page, database, (json) => json.replaceAll(database.origin, origin.url));
  return { page, origin, signalUrl };
}
