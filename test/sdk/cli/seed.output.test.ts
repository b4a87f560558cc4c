import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { startSignalingServer } from "#signaling/index.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { plant, runCli, startCli } from "../../support/cli/run-cli.ts";

/** The arguments that seed a folder in which one of two files differs from the manifest. */
async function seedArguments(context: TestContext): Promise<string[]> {
  const folder = plant(context, { "a.txt": "a", "b.txt": "bb" });
  const manifest = join(plant(context), "rivulet.json");
  await runCli(["manifest", folder, "--out", manifest]);
  writeFileSync(join(folder, "b.txt"), "cc");
  const server = await startSignalingServer({ port: 0 }, { logger: SILENT_LOGGER });
  context.after(() => server.close());
  return ["seed", folder, "--manifest", manifest, "--signal", server.url];
}

const objects = (lines: string) =>
  lines
    .trimEnd()
    .split("\n")
    .map((line) => JSON.parse(line));

test("--json writes one event a line", async (context) => {
  const seeder = startCommand(context, [...(await seedArguments(context)), "--json"]);
  await seeder.said(/"signaling"/);
  await seeder.said(/"checked"/);
  const { status, stdout, stderr } = await seeder.stop("SIGTERM");
  assert.deepEqual([status, stderr], [0, ""]);
  const reported = objects(stdout).sort((one, other) => (one.type < other.type ? -1 : 1));
  assert.deepEqual(reported, [
    { type: "checked", files: 2, totalBytes: 3, haveBytes: 1, different: ["b.txt"] },
    { type: "signaling", state: "up" },
    { type: "stopped", uploadedBytes: 0 },
  ]);
});

test("without --json, events are sentences, and Ctrl-C gives exit code 130", async (context) => {
  const seeder = startCli(context, await seedArguments(context));
  await seeder.said(/knows this peer/);
  await seeder.said(/Seeding/);
  const { status, stdout, stderr } = await seeder.stop("SIGINT");
  assert.deepEqual([status, stdout], [130, ""]);
  assert.match(
    stderr,
    /^1 file\(s\) differ from the manifest, or are missing: b\.txt\.\nSeeding 1 B of 3 B\. /m,
  );
  assert.match(stderr, /\nStopped: 0 B sent\.\n$/);
});

test("--json also reports a failure as an event", async () => {
  const { status, stdout, stderr } = await runCli(["seed", ".", "--json"]);
  assert.equal(status, 2);
  const message = "Missing manifest. Pass --manifest FILE or URL.";
  assert.deepEqual(objects(stdout), [{ type: "error", code: "bad-option", message }]);
  assert.equal(stderr, `rivulet seed: ${message}\n`);
});
