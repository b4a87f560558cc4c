import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { it } from "node:test";
import { openRoomStage, type RoomPage } from "../../support/pages/room-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { PATIENT } from "./support/room-visit.ts";

/** The five lines of docs/rooms.md as a page with the built module, and as one with the built script. */
async function guidePages(signalUrl: string): Promise<Record<string, string>> {
  const guide = await readFile(new URL("../../../docs/rooms.md", import.meta.url), "utf8");
  const lines = /^### With a bundler$.*?^```js\n(.*?)\n```/ms.exec(guide)?.[1] ?? "";
  assert.equal(lines.split("\n").length, 5);
  const code = lines.replace(/wss:\/\/[^"]+/, signalUrl);
  assert.notEqual(code, lines);
  return {
    "/module.html": `<script type="importmap">{ "imports": { "@rivulet/sdk/room": "/sdk/room.js" } }</script>
      <script type="module">${code}</script>`,
    "/script.html": `<script src="/sdk/rivulet-room.js"></script>
      <script>${code.replace(/^import (\{.*\}) from .*/, "const $1 = RivuletRoom;")}</script>`,
  };
}

it("the guide's five lines bring pages into one room, from the module and from the script", async (t) => {
  const stage = await openRoomStage();
  t.after(() => stage.close());
  const visitors: RoomPage[] = [];
  let hash = "";
  for (const [path, html] of Object.entries(await guidePages(stage.signalUrl))) {
    stage.origin.files.set(path, Buffer.from(`<!doctype html><meta charset="utf-8">${html}`));
    const visitor = await stage.open();
    await visitor.page.goto(`${stage.origin.url}${path}${hash}`);
    hash = await visitor.page.evaluate(() => location.hash);
    visitors.push(visitor);
  }
  const greetings = visitors.slice(1).map(() => "Ada hello");
  for (const visitor of visitors) {
    const lines = await waitFor(() => visitor.console, {
      ...PATIENT,
      until: ({ length }) => length >= greetings.length,
    });
    assert.deepEqual(lines, greetings);
  }
});

it("the guide's lines work at a heading, keep the invite in the address bar, and follow a pasted one", async (t) => {
  const stage = await openRoomStage();
  t.after(() => stage.close());
  const { "/module.html": script } = await guidePages(stage.signalUrl);
  const headings = ["rules", "größe"].map((id) => `<h2 id="${id}" style="margin: 3000px 0">${id}</h2>`);
  stage.origin.files.set("/a.html", Buffer.from(`<!doctype html><meta charset="utf-8">${script}${headings}`));
  const url = `${stage.origin.url}/a.html`;
  const [host, guest] = [await stage.open(), await stage.open()];
  const showsHeading = (id: string) =>
    host.page.waitForFunction(
      (id) =>
        /^#I.{23}$/.test(location.hash) &&
        Math.abs(document.getElementById(id)?.getBoundingClientRect().top ?? 9) < 2,
      { polling: 50 },
      id,
    );
  await host.page.goto(`${url}#größe`);
  await showsHeading("größe");
  const invite = await host.page.evaluate(() => location.href);
  await host.page.evaluate(() => location.assign("#rules"));
  await showsHeading("rules");
  assert.equal(await host.page.evaluate(() => location.href), invite);

  await guest.page.goto(invite.slice(0, -5));
  await waitFor(() => guest.console, { until: (lines) => lines.some((line) => line.includes("bad-link")) });
  await guest.page.evaluate((invite) => location.assign(invite), invite);
  await waitFor(() => host.console, { ...PATIENT, until: ({ length }) => length > 0 });
  assert.deepEqual(host.console, ["Ada hello"]);
});
