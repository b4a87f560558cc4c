import assert from "node:assert/strict";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { openNodePlatform } from "#sdk/platform/node/peer-platform.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { plant } from "../../support/cli/run-cli.ts";
import { openGuardedSite, PAID } from "../../support/client/guarded-site.ts";
import { bytesIn, peersHave } from "../../support/client/site.ts";
import { endSoon } from "../../support/end-soon.ts";
import { signedToken } from "../../support/signaling/tokens.ts";
import { waitFor } from "../../support/wait-for.ts";

after(endSoon);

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

test("a guarded seeder ends with an error when the server checks no tokens", async (t) => {
  const { status, stderr } = await startCommand(t, await seedArguments(t, await openGuardedSite(t, {})))
    .ended;
  assert.equal(status, 1);
  assert.match(stderr, /needs a signaling server that checks tokens/);
});

test("a guarded seeder serves an admitted viewer", async (t) => {
  const site = await openGuardedSite(t);
  const seeder = startCommand(t, await seedArguments(t, site));
  await seeder.said(/knows this peer/);
  await waitFor(() => site.server.stats().members === 1);
  const platform = await openNodePlatform();
  t.after(() => platform.close());
  const { rivulet, watch } = await site.member(
    "ann",
    { patienceMs: 60_000 },
    { transport: (options) => platform.transport(options) },
  );
  await peersHave(rivulet, "/paid/video.bin", 0, PAID.byteLength);
  assert.deepEqual(await bytesIn(await watch()), PAID);
  assert.equal(rivulet.stats.peerBytes, PAID.byteLength);
});
