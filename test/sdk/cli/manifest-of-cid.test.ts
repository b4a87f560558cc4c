import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { filesIn, plant, runCli } from "#test/support/cli/run-cli.ts";
import { importToIpfs, NODES, startGateway } from "#test/support/ipfs.ts";

test("rivulet manifest --cid writes nothing after a mistake in the call or a gateway's lie, and says which", async (t) => {
  const imported = await importToIpfs({ file: Uint8Array.of(1) });
  const gateway = ["--gateway", (await startGateway(t, imported, NODES)).url];
  const cid = ["--cid", imported.cid];
  const folder = plant(t);
  for (const [args, status, message] of [
    [cid, 2, /needs --gateway/],
    [[folder, ...gateway], 2, /for --cid only/],
    [[...cid, ...gateway, "--watch"], 2, /not --watch/],
    [[...cid, ...gateway, "site"], 2, /not "site"/],
    [["--cid", imported.cid.slice(1), ...gateway], 2, /does not begin with a CID/],
    [[...cid, ...gateway], 1, /do not match their CID/],
  ] as const) {
    const result = await runCli(["manifest", ...args, "--out", join(folder, "rivulet.json")]);
    assert.match(result.stderr, message);
    assert.deepEqual([result.status, filesIn(folder)], [status, []]);
  }
});
