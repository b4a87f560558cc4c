import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { runCommandLine } from "#sdk/cli/command-line.ts";
import { type Manifest, parseManifest } from "#sdk/content/manifest.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { plant, startCli } from "../../../support/cli/run-cli.ts";
import { firsts, playlist, put, segment } from "../../../support/cli/watch-stage.ts";

/** Reads the manifest again and again, as viewers do, until `says` is true. It must be valid every time. */
async function untilManifest(location: string, says: (manifest: Manifest) => boolean): Promise<Manifest> {
  for (;;) {
    if (existsSync(location)) {
      const manifest = parseManifest(readFileSync(location, "utf8"));
      if (says(manifest)) return manifest;
    }
    await sleep(2);
  }
}

function lists(...wanted: readonly string[]): (manifest: Manifest) => boolean {
  return ({ resources }) => wanted.every((name) => resources.some(({ path }) => path === name));
}

function packager(context: TestContext) {
  const folder = plant(context, { "index.m3u8": playlist([]) });
  const names: string[] = [];
  /** Adds the next segment to the playlist, which has the last four. */
  const next = (): string => {
    const name = `segment-${names.length}.m4s`;
    put(folder, name, segment(names.length));
    names.push(name);
    if (names.length > 6) rmSync(join(folder, `segment-${names.length - 7}.m4s`));
    put(folder, "index.m3u8", playlist(names.slice(-4)));
    return name;
  };
  return { folder, next, out: join(folder, "rivulet.json") };
}

test("--watch lists each segment, returns 0 after SIGTERM and 130 after Ctrl-C, and continues its stream the next time", async (context) => {
  const { folder, next, out } = packager(context);
  let before: Manifest | undefined;
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    const watcher = startCli(context, ["manifest", "--watch", folder]);
    let manifest = await untilManifest(out, () => true);
    for (let index = 0; index < 9; index++) manifest = await untilManifest(out, lists(next()));
    const { status, stdout, stderr } = await watcher.stop(signal);
    assert.deepEqual([status, stdout], [signal === "SIGINT" ? 130 : 0, ""], stderr);
    const story = before ? "resumes" : "starts";
    assert.match(
      stderr,
      new RegExp(`^Watching .*rivulet\\.json ${story} the live stream [\\w-]{22}\\..*\nStopped\\. .*\n$`),
    );
    assert.ok((before?.live?.nextPiece ?? 0) < (manifest.live?.nextPiece ?? 0));
    if (before) {
      assert.equal(manifest.live?.stream, before.live?.stream);
      const lowest = Math.min(...Object.values(firsts(manifest)).map(Number));
      assert.ok(lowest >= (before.live?.nextPiece ?? 0), "nothing of the first run is left");
    }
    before = manifest;
  }
  assert.deepEqual(
    readdirSync(folder).filter((name) => name.startsWith(".")),
    [],
    "no draft is left",
  );
});

test("--keep, --base, --out and --exclude work with --watch", async (context) => {
  const { folder, next } = packager(context);
  const out = join(plant(context), "live.json");
  for (let index = 0; index < 4; index++) next();
  const options = ["--keep", "2", "--base", "https://cdn.example/live", "--out", out, "--exclude", "*-3.m4s"];
  const watcher = startCommand(context, ["manifest", folder, "--watch", ...options]);
  const manifest = await untilManifest(out, lists("segment-2.m4s"));
  assert.equal(manifest.base, "https://cdn.example/live/");
  assert.deepEqual(Object.keys(firsts(manifest)), ["segment-1.m4s", "segment-2.m4s"]);
  const { status, stderr } = await watcher.stop("SIGTERM");
  assert.equal(status, 0);
  assert.match(stderr, /The manifest has reached 2 files \(--keep\)/);
  assert.ok(!existsSync(join(folder, "rivulet.json")));
});

test("another file in the manifest's place is replaced, and that is reported", async (context) => {
  const { folder, next, out } = packager(context);
  put(folder, "rivulet.json", "{");
  const name = next();
  const watcher = startCommand(context, ["manifest", "--watch", folder]);
  await waitFor(() => readFileSync(out, "utf8") !== "{");
  await untilManifest(out, lists(name));
  const { status, stderr } = await watcher.stop("SIGTERM");
  assert.equal(status, 0);
  assert.match(stderr, /rivulet\.json" is replaced by the manifest of a new stream/);
});

test("--watch returns 2 for wrong arguments and 1 for a missing folder", async (context) => {
  const folder = plant(context, { "a.txt": "a" });
  const calls: readonly (readonly [args: readonly string[], status: number, message: RegExp])[] = [
    [["--watch"], 2, /Missing folder/],
    [["--wacth", folder], 2, /Unknown option --wacth\. Did you mean --watch\?/],
    [["--watch=yes", folder], 2, /--watch takes no value/],
    [["--watch", folder, "--kep", "3"], 2, /Unknown option --kep\. Did you mean --keep\?/],
    [["--keep", "3", folder], 2, /--keep is for --watch only/],
    ...["0", "100001", "1.5", "x"].map(
      (keep) =>
        [["--watch", folder, "--keep", keep], 2, /--keep must be an integer from 1 to 100000/] as const,
    ),
    [["--watch", folder, "--out", join(folder, "no/m.json")], 2, /does not exist/],
    [["--watch", join(folder, "missing")], 1, /There is no readable folder/],
    [["--watch", join(folder, "a.txt")], 1, /is a file\. Pass the folder/],
  ];
  for (const [args, expected, message] of calls) {
    const stderr = new PassThrough();
    const status = await runCommandLine(["manifest", ...args], { stdout: new PassThrough(), stderr });
    assert.match(String(stderr.read()), message);
    assert.equal(status, expected, args.join(" "));
  }
});
