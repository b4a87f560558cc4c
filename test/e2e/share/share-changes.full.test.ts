import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import {
  appendFileSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { filesIn, plant, startCli } from "#test/support/cli/run-cli.ts";
import { openShareStage, type SharePageGlobals, type ShareStage } from "#test/support/pages/share-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { progressOf, receiveOn } from "./support/share-visit.ts";

declare const window: SharePageGlobals;

const sha256 = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

/** Dates in whole seconds can be restored exactly. */
const DATE = 1_700_000_000;

function rewriteKeepingDate(location: string): void {
  writeFileSync(location, randomBytes(statSync(location).size), { flag: "r+" });
  utimesSync(location, DATE, DATE);
}

const CHANGES: Readonly<Record<string, (location: string) => void>> = {
  grown: (location) => appendFileSync(location, "more"),
  shrunk: (location) => truncateSync(location, 10),
  deleted: (location) => rmSync(location),
  rewritten: rewriteKeepingDate,
};

describe("files that change cost only themselves", { timeout: 600_000 }, () => {
  let stage: ShareStage;
  before(async () => {
    stage = await openShareStage();
  });
  after(() => stage?.close());

  /** Files to change, each between small ones, behind so much that the sender keeps none of their pieces in memory. */
  function plantFolder(t: TestContext, front: Readonly<Record<string, Uint8Array>>) {
    const stable = { ...front };
    const changing: Record<string, Uint8Array> = {};
    for (const name of Object.keys(CHANGES)) {
      for (const side of ["a", "c"]) stable[`${name}.${side}`] = randomBytes(300);
      changing[`${name}.b`] = randomBytes(name === "grown" ? 500 : 700_000);
    }
    const folder = plant(t, { ...stable, ...changing });
    for (const name of Object.keys(changing)) utimesSync(join(folder, name), DATE, DATE);
    const hashesOf = (files: typeof stable) =>
      Object.fromEntries(Object.entries(files).map(([name, bytes]) => [name, sha256(bytes)]));
    return {
      locations: filesIn(folder).map((name) => join(folder, name)),
      change: ({ except = "" } = {}) => {
        for (const [name, apply] of Object.entries(CHANGES))
          if (name !== except) apply(join(folder, `${name}.b`));
      },
      /** A changed file may arrive too, but only as it was shared. */
      assertArrived: (arrived: Readonly<Record<string, string>>) => {
        const kept = Object.entries(hashesOf(changing)).filter(([name]) => name in arrived);
        assert.deepEqual(arrived, { ...hashesOf(stable), ...Object.fromEntries(kept) });
      },
    };
  }

  async function inTerminal(t: TestContext, link: string): Promise<Record<string, string>> {
    const to = plant(t);
    const { status, stderr } = await startCli(t, ["get", link, "--out", to, "--signal", stage.signalUrl])
      .ended;
    assert.equal(status, 1, stderr);
    const names = filesIn(to).filter((name) => !/^\.rivulet-|\.part$/.test(name));
    return Object.fromEntries(names.map((name) => [name, sha256(readFileSync(join(to, name)))]));
  }

  async function inBrowser(_: TestContext, link: string): Promise<Record<string, string>> {
    const receiver = await stage.open();
    await receiveOn(receiver, link, stage);
    await waitFor(() => progressOf(receiver), {
      until: (progress) => progress?.state === "failed",
      seconds: 200,
    });
    const arrived = await receiver.page.evaluate(async () => {
      const hashes: Record<string, string> = {};
      for (const [index, { path }] of window.received?.files.entries() ?? []) {
        const file = await window.received?.file(index);
        if (!file) continue;
        const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", await file.arrayBuffer()));
        hashes[path] = Array.from(hash, (byte) => byte.toString(16).padStart(2, "0")).join("");
      }
      return hashes;
    });
    await receiver.close();
    return arrived;
  }

  it("from a terminal to a terminal, and --once waits for the others", async (t) => {
    const front = Object.fromEntries(Array.from({ length: 170 }, (_, at) => [`${at}`, randomBytes(400_000)]));
    const { locations, change, assertArrived } = plantFolder(t, front);
    const options = ["--once", "--page", stage.url, "--signal", stage.signalUrl];
    const sender = startCli(t, ["send", ...locations, ...options]);
    const [link] = await sender.said(/^http\S+$/m);
    await sender.said(/All of it is hashed/);
    change();
    assertArrived(await inTerminal(t, link));
    assert.equal((await sender.ended).status, 1);
  });

  for (const [where, receive, when, frontBytes] of [
    ["terminal", inTerminal, "before", 100_000],
    ["browser", inBrowser, "after", 17 * MIB],
  ] as const)
    it(`from a browser to a ${where}, ${when} they are hashed`, async (t) => {
      const { locations, change, assertArrived } = plantFolder(t, { 0: randomBytes(frontBytes) });
      const sender = await stage.open();
      t.after(() => sender.close());
      const input = await sender.page.evaluateHandle(() =>
        Object.assign(document.body.appendChild(document.createElement("input")), {
          type: "file",
          multiple: true,
        }),
      );
      await input.uploadFile(...locations);
      // Chromium takes its snapshot of a file at the first use.
      await input.evaluate(({ files }) => Array.from(files ?? [], ({ size }) => size));
      // Before it is hashed, such a file is simply shared with its new bytes.
      if (when === "before") change({ except: "rewritten" });
      const link = await input.evaluate(async ({ files }, signal) => {
        window.sent = await window.share(Array.from(files ?? []), { signal });
        return window.sent.link;
      }, stage.signalUrl);
      await waitFor(() => progressOf(sender), {
        until: (progress) => progress?.state === "seeding",
        seconds: 100,
      });
      if (when === "after") change();
      assertArrived(await receive(t, link));
    });
});
