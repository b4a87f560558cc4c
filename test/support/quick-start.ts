import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { root } from "../../scripts/root.mjs";
import { keepRunning, visit } from "../install/support/running.ts";
import { freePort } from "./free-port.ts";
import { waitForStats } from "./pages/visit.ts";
import { typeIn } from "./project.ts";
import { startTestOrigin } from "./test-origin.ts";

const [section = ""] = /^## Quick start$.*?^## /ms.exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
const [install = "", prepare = "", server = ""] = Array.from(
  section.matchAll(/```\w+\n(.*?)```/gs),
  ([, text = ""]) => text.trim(),
);

/** The README's line that installs the tarballs. */
export const INSTALL_LINE = install;

/** Large enough to be marked. Decoders ignore what follows a JPEG's end. */
export const PHOTO = Buffer.concat([
  readFileSync(join(root, "examples/plain/public/alps.jpg")),
  Buffer.alloc(100_000),
]);

/**
 * Types the README's steps in a project whose `dist` shows PHOTO, and serves that folder under `base`. A second visitor
 * must then get the image from the first.
 */
export async function typeQuickStart(context: TestContext, folder: string, base = "/") {
  const site = await startTestOrigin({
    mounts: { [base]: join(folder, "dist") },
    cacheControl: "max-age=600",
  });
  context.after(() => site.close());
  const port = await freePort();
  const line = prepare.replace("wss://signal.example", `ws://127.0.0.1:${port}`);
  assert.match(await typeIn(folder, line), /^Prepared dist\n.*Marked +1 image/s);
  assert.match(await typeIn(folder, line), /^dist is up to date/);
  const serverLine = server.replace("https://www.example", site.url).replace("3478", `${await freePort()}`);
  await keepRunning(context, folder, `${serverLine} --port ${port}`, /ws:\/\//);

  const url = `${site.url}${base}index.html`;
  const shown = "document.images[0]?.naturalWidth > 0";
  const first = await visit(context, url);
  await first.page.waitForFunction(shown);
  await first.page.evaluate("Rivulet.current.fetch(document.images[0].src).then((file) => file.blob())");
  await first.page.waitForFunction("navigator.serviceWorker.controller");
  // By default nothing waits for a peer, and on one machine the origin is the faster.
  await typeIn(folder, `${line} --set patience-ms=60000`);
  const second = await visit(context, url);
  await second.page.waitForFunction(shown);
  await waitForStats(second, ({ peerBytes }) => peerBytes >= PHOTO.length);
  assert.deepEqual([...first.complaints(), ...second.complaints()], []);
  return second;
}
