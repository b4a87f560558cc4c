import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { program } from "../../../scripts/setup/programs.mjs";
import { smallGallery } from "../../demo/support/small-site.ts";
import { fullTest } from "../../support/full.ts";

const root = fileURLToPath(new URL("../../../", import.meta.url));

/** Runs `npm start` with these arguments, as a person without a desktop would, and ends it once it said `enough`. */
async function start(
  args: readonly string[],
  enough?: RegExp,
  variables: Readonly<Record<string, string>> = {},
): Promise<{ code: number | null; output: string }> {
  // Tests must not depend on an ffmpeg: the live channel repeats its recording.
  const env = {
    ...process.env,
    ...variables,
    FFMPEG_PATH: "/dev/null",
    CHROME_PATH: program("chromium"),
    RIVULET_DEMO_GENERATED: await smallGallery(),
  };
  const child = spawn(process.execPath, ["scripts/start.mjs", ...args], { cwd: root, env });
  let output = "";
  let isTold = false;
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (data) => {
      output += data;
      if (!isTold && enough?.test(output)) isTold = child.kill("SIGTERM");
    });
  const [code] = await once(child, "close");
  return { code, output };
}

/** The copies in "The origin sent 21.8 MB (1.00 copies)". */
function copies(output: string): number {
  return Number(/\(([\d.]+) copies\)/.exec(output)?.[1]);
}

/** What the viewers received, less what the origin's log has. */
function savedMB(output: string): number {
  const [, sent, received] = /origin sent ([\d.]+) MB .* received ([\d.]+) MB/.exec(output) ?? [];
  return Number(received) - Number(sent);
}

describe("npm start", () => {
  fullTest("shows three viewers of the gallery: those who come later take it from the first", async (t) => {
    const { code, output } = await start(["--viewers", "3", "--patience", "60"]);
    assert.equal(code, 0, output);
    t.diagnostic(output.trim().split("\n").slice(-2).join(" "));
    assert.ok(copies(output) <= 1.2, output);
  });

  it("serves until it is told to end, and says what the live channel lacks without ffmpeg", async () => {
    const { code, output } = await start(["--port", "0"], /Stop: Ctrl-C/);
    assert.equal(code, 0, output);
    assert.match(output, /FFMPEG_PATH is "\/dev\/null".*shows no clock/);
    assert.match(output, /Live +streaming/);
    assert.match(output, /Status +http:\/\/127\.0\.0\.1:\d+\/status#token=/);
    assert.match(output, /Super peer 127\.0\.0\.1:\d+\//);
  });

  fullTest("serves without WebRTC for Node too, and says that it has no super peer", async () => {
    const { code, output } = await start(["--port", "0"], /Stop: Ctrl-C/, { NODE_OPTIONS: "--no-addons" });
    assert.equal(code, 0, output);
    assert.match(output, /Super peer not running.*node-datachannel/);
  });

  // Both pages are tested in demo-pages.test.ts; these are the viewers that `npm start` opens there.
  for (const page of ["video", "live"])
    fullTest(`shows two viewers of the ${page} page`, async (t) => {
      const { code, output } = await start(["--viewers", "2", "--page", page]);
      assert.equal(code, 0, output);
      t.diagnostic(output.trim().split("\n").slice(-2).join(" "));
      assert.match(output, /viewer 2 complete/);
      // The machine's speed decides how many segments precede the connection. demo-pages.test.ts controls that, and counts copies.
      if (page === "video") assert.ok(savedMB(output) > 0, output);
    });

  it("names the option it does not know, and the nearest one it does", async () => {
    const { code, output } = await start(["--viewer", "3"]);
    assert.equal(code, 2);
    assert.match(output, /--viewer\b.*--viewers/);
  });
});
