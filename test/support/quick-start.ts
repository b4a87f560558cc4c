import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { root } from "../../scripts/root.ts";
import { read } from "../docs/pages.ts";
import { keepRunning, visit } from "../install/support/running.ts";
import { freePort } from "./free-port.ts";
import { waitForStats } from "./pages/visit.ts";
import { typeIn } from "./project.ts";
import { startTestOrigin } from "./test-origin.ts";

const [, prepare = ""] = /^## Set up your site$.*?```sh\n(.*?)\n```/ms.exec(read("docs/site.md")) ?? [];
/** Without `--origin-map`, as docs/site.md says. */
const [server = ""] = /^rivulet-signal --allow-origin [^\\]*/m.exec(read("docs/server.md")) ?? [];

/** Large enough to be marked. Decoders ignore what follows a JPEG's end. */
export const PHOTO = Buffer.concat([
  readFileSync(join(root, "examples/plain/public/alps.jpg")),
  Buffer.alloc(100_000),
]);

/**
 * Types the steps of docs/site.md in a project whose `dist` shows PHOTO, and serves that folder under `base`. A second visitor
 * on a page that links to it must then get the image from the first.
 */
export async function typeQuickStart(context: TestContext, folder: string, base = "/") {
  const site = await startTestOrigin({
    mounts: { [base]: join(folder, "dist") },
    cacheControl: "max-age=600",
  });
  context.after(() => site.close());
  writeFileSync(join(folder, "dist/start.html"), '<!doctype html><a href="index.html">Alps</a>');
  const port = await freePort();
  const line = prepare.replace("wss://signal.example", `ws://127.0.0.1:${port}`);
  assert.match(await typeIn(folder, line), /^Prepared dist\n/);
  assert.match(await typeIn(folder, line), /^dist is up to date/);
  const serverLine = server.replace("https://www.example", site.url).replace("3478", `${await freePort()}`);
  await keepRunning(context, folder, `npx ${serverLine} --port ${port}`, /ws:\/\//);

  const url = `${site.url}${base}index.html`;
  const shown = "document.images[0]?.naturalWidth > 0";
  const first = await visit(context, url);
  await first.page.waitForFunction(shown);
  const second = await visit(context, `${site.url}${base}start.html`);
  await waitForStats(second, ({ prefetchedBytes = 0 }) => prefetchedBytes >= PHOTO.length);
  await second.page.goto(url);
  await second.page.waitForFunction(shown);
  assert.deepEqual([...first.complaints(), ...second.complaints()], []);
  return second;
}
