import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { freePort } from "#test/support/free-port.ts";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { root } from "../../scripts/root.mjs";
import { keepRunning, visit } from "./support/running.ts";

test('who types the README\'s "Quick start" has a site whose visitors find each other', async (t) => {
  const [section = ""] =
    /^## Quick start$.*?^## /ms.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
  const blocks = Array.from(section.matchAll(/```\w+\n(.*?)```/gs), ([, text = ""]) => text.trim());
  const [install, list, server = "", copy, tag = ""] = blocks;
  const picture = readFileSync(join(root, "examples/plain/public/alps.jpg"));
  const folder = await projectWith(t, [], { "public/alps.jpg": picture });
  await typeIn(folder, [`cp ${(await release()).folder}/* .`, install, list, copy].join("\n"));

  const site = await startTestOrigin({ root: join(folder, "public") });
  t.after(() => site.close());
  const port = await freePort();
  await keepRunning(
    t,
    folder,
    `${server.replace("https://www.example", site.url)} --port ${port}`,
    /ws:\/\//,
  );
  const html = `${tag.replace("wss://signal.example", `ws://127.0.0.1:${port}`)}<img data-rivulet="/alps.jpg">`;
  writeFileSync(join(folder, "public/index.html"), html);

  await visit(t, `${site.url}/index.html`);
  const { page, complaints } = await visit(t, `${site.url}/index.html`);
  await page.waitForFunction(
    "document.images[0].naturalWidth > 0 && Rivulet.current.stats.peers.length === 1",
  );
  assert.deepEqual(complaints(), []);
});
