import assert from "node:assert/strict";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { drawInBackground } from "#demo/server/background-gallery.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { smallGallery, startSmallSite } from "./support/small-site.ts";

test("the site serves its video while the gallery is missing, and the gallery once it is there", async (t) => {
  const generatedDir = join(plant(t), "generated");
  let finish = (_isFilled: boolean): void => {};
  const generating = new Promise<boolean>((resolve) => {
    finish = resolve;
  });
  const told: string[] = [];
  const site = await startSmallSite({ generatedDir, generating, tell: (text) => told.push(text) });
  t.after(() => site.close());
  const statusOf = async (path: string): Promise<number> =>
    (await fetch(site.origin.url + path, { method: "HEAD" })).status;
  const manifest = `${site.folders.gallery}rivulet.json`;
  assert.deepEqual([await statusOf("/video.html"), await statusOf(manifest)], [200, 404]);

  cpSync(await smallGallery(), generatedDir, { recursive: true });
  finish(true);
  await waitFor(() => told.includes("The gallery's images are ready."));
  assert.deepEqual(
    [await statusOf(manifest), await statusOf(`${site.folders.gallery}dunes.png`)],
    [200, 200],
  );
});

test("a gallery that is stopped while it is drawn leaves no unfinished files", async (t) => {
  const parent = plant(t);
  const gallery = drawInBackground(join(parent, "generated"), () => {});
  t.after(() => gallery.stop());
  await waitFor(() => readdirSync(parent).length > 0, { seconds: 120 });
  await gallery.stop();
  assert.deepEqual(readdirSync(parent), (await gallery.done) ? ["generated"] : []);
});
