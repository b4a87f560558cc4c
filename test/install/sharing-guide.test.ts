import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { read } from "#test/docs/pages.ts";
import { freePort } from "#test/support/free-port.ts";
import { typeIn } from "#test/support/project.ts";
import { chooseFiles, createLink, receiveInFirefox } from "#test/support/share/element-page.ts";
import { keepRunning, visit } from "./support/running.ts";
import { projectWithTools } from "./support/tools.ts";

test("docs/sharing.md works as printed: from Chromium to Firefox, and to a terminal", async (t) => {
  const [site, server] = await Promise.all([freePort(), freePort()]);
  const page = read("docs/sharing.md").replaceAll("8080", String(site)).replaceAll("8787", String(server));
  const [copy = "", html = "", servers = ""] = Array.from(
    page.matchAll(/```(?:sh|html)\n(.*?)\n```/gs),
    ([, code]) => code,
  );
  const bytes = randomBytes(300_000);
  const folder = await projectWithTools(t, { "holiday.bin": bytes });
  await typeIn(folder, copy);
  writeFileSync(join(folder, "public/index.html"), html);
  for (const line of servers.split("\n")) await keepRunning(t, folder, line, /Hit CTRL-C|ws:\/\/127/);

  const sender = await visit(t, `http://localhost:${site}`);
  await chooseFiles(sender.page, [join(folder, "holiday.bin")]);
  const link = await createLink(sender.page);
  assert.deepEqual(await receiveInFirefox(t, link, { name: "holiday.bin", sizeBytes: bytes.length }), bytes);
  await typeIn(folder, `npx rivulet get '${link}' --out received`);
  assert.deepEqual(readFileSync(join(folder, "received/holiday.bin")), bytes);
  assert.deepEqual(sender.complaints(), []);
});
