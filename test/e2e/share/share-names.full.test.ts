import assert from "node:assert/strict";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { plant } from "#test/support/cli/run-cli.ts";
import { launchFirefox } from "#test/support/firefox.ts";
import { chooseFiles, click, createLink, shows } from "#test/support/share/element-page.ts";
import { ON_LINUX, plantOddFolder } from "#test/support/share/odd-folder.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { ODD_FILES, ODD_NAMES, type OddName } from "../../contracts/share-names.ts";
import { unzip } from "../../contracts/zip-reader.ts";
import { site, visit } from "./support/element-site.ts";

async function drop(page: Page, files: string[]): Promise<void> {
  await shows(page, /Choose files/);
  const session = await page.createCDPSession();
  for (const type of ["dragEnter", "dragOver", "drop"] as const)
    await session.send("Input.dispatchDragEvent", {
      type,
      x: 400,
      y: 200,
      data: { items: [], files, dragOperationsMask: 1 },
    });
}

/** The names and contents in the archive that the page saves. */
async function saveArchive(page: Page, downloads: string): Promise<string[][]> {
  await click(page, "Download all as .zip");
  const path = join(downloads, "docs.zip");
  // Firefox creates an empty file first.
  await waitFor(() => existsSync(path) && readFileSync(path).includes("PK\x05\x06"), { seconds: 60 });
  return unzip(readFileSync(path))
    .map(({ name, bytes }) => [name, new TextDecoder().decode(bytes)])
    .sort();
}

function archiveOf(names: readonly OddName[]): string[][] {
  return names.map(({ portable, onDisk }) => [portable, onDisk.endsWith("/") ? "" : onDisk]).sort();
}

test(
  "a dropped folder arrives in Firefox with every name, except one that its sender is told of",
  ON_LINUX,
  async (t) => {
    const folder = plantOddFolder(t);
    writeFileSync(Buffer.from(`${folder}/caf\xe9`, "latin1"), "not UTF-8");
    const broken = join(folder, "../broken link");
    symlinkSync("nowhere", broken);
    const sender = await visit(t, (await site(t)).url);
    await drop(sender.page, [folder, broken]);
    await shows(sender.page, /2 items cannot be read.*broken link\s+docs\/\ufffd.*symbolic links/s);

    const downloads = plant(t);
    const firefox = await launchFirefox({
      "browser.download.folderList": 2,
      "browser.download.dir": downloads,
    });
    t.after(() => firefox.close());
    const page = await firefox.browser.newPage();
    await page.goto(await createLink(sender.page));
    await click(page, "Accept");
    assert.deepEqual(await saveArchive(page, downloads), archiveOf(ODD_NAMES));
    await shows(page, /were changed, such as/);
  },
);

test(
  "a picked folder arrives with every file, and its sender is told about empty folders",
  ON_LINUX,
  async (t) => {
    const sender = await visit(t, (await site(t)).url);
    await chooseFiles(sender.page, [plantOddFolder(t)], "Choose a folder");
    await shows(sender.page, /picker skips empty/);
    const { page, downloads } = await visit(t, await createLink(sender.page));
    await click(page, "Accept");
    assert.deepEqual(await saveArchive(page, downloads), archiveOf(ODD_FILES));
  },
);

test("a folder with one file keeps its empty folder", async (t) => {
  const folder = join(plant(t, { "docs/a.txt": "a" }), "docs");
  mkdirSync(join(folder, "empty"));
  const sender = await visit(t, (await site(t)).url);
  await drop(sender.page, [folder]);
  const { page, downloads } = await visit(t, await createLink(sender.page));
  await click(page, "Accept");
  assert.deepEqual(await saveArchive(page, downloads), [
    ["docs/a.txt", "a"],
    ["docs/empty/", ""],
  ]);
});

test(
  "choosing a file is no click outside the element, and the file is downloaded under a safe name",
  ON_LINUX,
  async (t) => {
    const sender = await visit(t, (await site(t)).url);
    const clicked = await sender.page.evaluateHandle(() => {
      const names: string[] = [];
      addEventListener("click", ({ target }) => names.push((target as Element).localName), { capture: true });
      return names;
    });
    await chooseFiles(sender.page, [join(plantOddFolder(t), "C:\\x")]);
    const { page, downloads } = await visit(t, await createLink(sender.page));
    assert.deepEqual([...new Set(await clicked.jsonValue())], ["rivulet-share"]);
    await click(page, "Accept");
    await waitFor(() => readdirSync(downloads).includes("C__x"), { seconds: 60 });
  },
);
