import "../../support/own-process.ts";
import assert from "node:assert/strict";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { openNodePlatform } from "#sdk/platform/node/peer-platform.ts";
import { plant, runCli, runProgram, startCli } from "../../support/cli/run-cli.ts";
import { openGuardedSite, PAID } from "../../support/client/guarded-site.ts";
import { bytesIn, peersHave } from "../../support/client/site.ts";
import { endSoon } from "../../support/end-soon.ts";
import { fullTest } from "../../support/full.ts";
import { signedToken } from "../../support/signaling/tokens.ts";
import { waitFor } from "../../support/wait-for.ts";

async function seedArguments(
  t: TestContext,
  { origin, paid, server }: Awaited<ReturnType<typeof openGuardedSite>>,
) {
  const manifest = join(
    plant(t, { "rivulet.json": origin.files.get("/paid/rivulet.json") ?? "" }),
    "rivulet.json",
  );
  const token = await signedToken({ streams: [`${origin.url}/paid/`] });
  const directory = plant(t, { "video.bin": PAID });
  return [
    "seed",
    directory,
    "--manifest",
    manifest,
    "--signal",
    server.url,
    "--guard",
    paid.url,
    "--token",
    token,
  ];
}

test("--guard needs a URL and a token, and excludes --listen", async () => {
  const url = "https://cdn.example/rivulet.json";
  for (const [args, message] of [
    [["--guard", "rivulet.json", "--token", "t"], /--guard must be the manifest's URL/],
    [["--guard", url], /--guard needs a token/],
    [["--guard", url, "--token", "t", "--listen", "4000"], /cannot be combined with --listen/],
  ] as const) {
    const { status, stderr } = await runCli([
      "seed",
      ".",
      "--manifest",
      "m.json",
      "--signal",
      "ws://signal.invalid",
      ...args,
    ]);
    assert.notEqual(status, 0);
    assert.match(stderr, message);
  }
});

fullTest("a guarded seeder ends with an error when the server checks no tokens", async (t) => {
  const { status, stderr } = await runProgram(await seedArguments(t, await openGuardedSite(t, {})));
  assert.equal(status, 1);
  assert.match(stderr, /needs a signaling server that checks tokens/);
});

// The last one, because it ends the process.
fullTest("a guarded seeder serves an admitted viewer", async (t) => {
  const site = await openGuardedSite(t);
  const seeder = startCli(t, await seedArguments(t, site));
  await seeder.said(/knows this peer/);
  await waitFor(() => site.server.stats().members === 1);
  const platform = await openNodePlatform();
  t.after(() => platform.close().then(endSoon));
  const { rivulet, watch } = await site.member(
    "ann",
    { patienceMs: 60_000 },
    { transport: (options) => platform.transport(options) },
  );
  await peersHave(rivulet, "/paid/video.bin", 0, PAID.byteLength);
  assert.deepEqual(await bytesIn(await watch()), PAID);
  assert.equal(rivulet.stats.peerBytes, PAID.byteLength);
});
