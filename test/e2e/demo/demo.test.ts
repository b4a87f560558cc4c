import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import type { WriteStream } from "node:tty";
import { readOptions } from "#demo/server/options.ts";
import { runViewers } from "#demo/server/run-viewers.ts";
import type { Site } from "#demo/server/site.ts";
import { Terminal } from "#demo/server/terminal.ts";
import { quoted } from "#sdk/cli/printed-command.ts";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { CHEAP_DRAWING } from "../../demo/support/cheap-drawing.ts";
import { leaveClipToPeers, leaveOneRendition } from "../../demo/support/clip.ts";
import { smallGallery, startSmallSite } from "../../demo/support/small-site.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { fullTest } from "../../support/full.ts";
import { withhold } from "../../support/withhold.ts";

/** A `CHROME_PATH` that starts this browser with arguments that save CPU time. */
function cheapBrowser(t: TestContext, path: string): string {
  const script = join(plant(t), "chromium");
  writeFileSync(script, `#!/bin/sh\nexec ${quoted(path)} ${CHEAP_DRAWING.join(" ")} "$@"\n`, { mode: 0o755 });
  return script;
}

/** Runs `npm start` with these arguments, as a person without a desktop would, and ends it once it said `enough`. */
async function start(
  args: readonly string[],
  enough?: RegExp,
  variables: Readonly<Record<string, string>> = {},
): Promise<{ code: number | null; output: string }> {
  // Tests must not depend on an ffmpeg: the live channel repeats its recording.
  const env = {
    ...process.env,
    FFMPEG_PATH: "/dev/null",
    RIVULET_DEMO_GENERATED: variables.RIVULET_DEMO_GENERATED ?? (await smallGallery()),
    ...variables,
  };
  const child = spawn(process.execPath, ["scripts/start.ts", ...args], { cwd: root, env });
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

/** Does what `npm start -- --viewers 2` does, but in this process, where a test can hold the origin. */
async function showTwoViewers(t: TestContext, site: Site, page: string): Promise<string> {
  const { env } = process;
  process.env = { ...env, CHROME_PATH: cheapBrowser(t, program("chromium-headless-shell")) };
  t.after(() => {
    process.env = env;
  });
  const lines: string[] = [];
  const code = await runViewers({
    site,
    options: readOptions(["--viewers", "2", "--page", page]),
    terminal: new Terminal({ write: (text: string) => lines.push(text) > 0 } as WriteStream),
    interrupted: new AbortController().signal,
  });
  const output = lines.join("");
  assert.equal(code, 0, output);
  assert.match(output, /viewer 2 complete/);
  return output;
}

const TELL_CONNECTED = `const timer = setInterval(() => {
  if (!window.rivuletDemoStats?.().peers.length) return;
  clearInterval(timer);
  fetch("/connected");
}, 50);`;

/** Leaves the clip to peers when the viewer of this host comes. Its page says when it has one. */
function holdUntilConnected(site: Site, host: string): void {
  const { files, server } = site.origin;
  const page = new TextDecoder().decode(files.get("/video.html"));
  files.set("/video.html", Buffer.from(`${page}<script src="/tell-connected.js"></script>`));
  files.set("/tell-connected.js", Buffer.from(TELL_CONNECTED)).set("/connected", Buffer.from("ok"));
  let release: (() => void) | undefined;
  server.prependListener("request", ({ url, headers }) => {
    if (!headers.host?.startsWith(host)) return;
    release ??= leaveClipToPeers(site, 2);
    if (url === "/connected") release();
  });
}

describe("npm start", () => {
  fullTest("shows a viewer of the gallery, and ends by itself", async (t) => {
    const CHROME_PATH = cheapBrowser(t, program("chromium"));
    const { code, output } = await start(["--viewers", "1"], undefined, { CHROME_PATH });
    assert.equal(code, 0, output);
    assert.equal(copies(output), 1, output);
  });

  fullTest("shows two viewers of the gallery: the second takes it from the first", async (t) => {
    const site = await startSmallSite({ patience: 60 });
    t.after(() => site.close());
    // The Service Worker needs the origin for the manifest, and for one byte that confirms each file.
    withhold(site.origin, (path, _start, { host, range }) => {
      const isFile = path.startsWith(site.folders.gallery) && !path.endsWith(".json");
      return isFile && range !== "bytes=0-0" && String(host).startsWith("viewer-2.");
    });
    const output = await showTwoViewers(t, site, "gallery");
    assert.equal(copies(output), 1, output);
  });

  fullTest(
    "serves until it is told to end, and says what the live channel lacks without ffmpeg",
    async () => {
      const { code, output } = await start(["--port", "0"], /Stop: Ctrl-C/);
      assert.equal(code, 0, output);
      assert.match(output, /FFMPEG_PATH is "\/dev\/null".*shows no clock/);
      assert.match(output, /Live +streaming/);
      assert.match(output, /Status +http:\/\/127\.0\.0\.1:\d+\/status#token=/);
      assert.match(output, /Super peer 127\.0\.0\.1:\d+\//);
    },
  );

  fullTest("serves without WebRTC for Node too, and says that it has no super peer", async () => {
    const { code, output } = await start(["--port", "0"], /Stop: Ctrl-C/, { NODE_OPTIONS: "--no-addons" });
    assert.equal(code, 0, output);
    assert.match(output, /Super peer not running.*node-datachannel/);
  });

  fullTest("shows two viewers of the video page, who cost the origin at most 1.2 copies", async (t) => {
    const site = await startSmallSite();
    t.after(() => site.close());
    leaveOneRendition(site);
    holdUntilConnected(site, "viewer-2.localhost");
    const output = await showTwoViewers(t, site, "video");
    assert.ok(copies(output) <= 1.2, output);
  });

  fullTest("puts the channel on air for viewers of the live page", async (t) => {
    const CHROME_PATH = cheapBrowser(t, program("chromium-headless-shell"));
    const { output } = await start(["--viewers", "1", "--page", "live"], /Live +streaming/, { CHROME_PATH });
    assert.match(output, /Live +streaming/);
  });

  it("names the option it does not know, and the nearest one it does", async (t) => {
    const { code, output } = await start(["--viewer", "3"], undefined, { RIVULET_DEMO_GENERATED: plant(t) });
    assert.equal(code, 2);
    assert.match(output, /--viewer\b.*--viewers/);
  });
});
