import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { keepRunning } from "#test/install/support/running.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { root } from "../../../scripts/root.ts";

test("credentials from a pipe override the environment's, and a hash store that is too small only warns", async (t) => {
  const line = `echo '{"https://cdn.example":{"Authorization":"Bearer x"}}' |
    RIVULET_SIGNAL_MANIFEST_CREDENTIALS='{}' node ${join(root, "packages/signaling/dist/cli.js")} --port 0 \\
    --origins https://cdn.example --token-secret ${"s".repeat(32)} --manifest-require-token \\
    --manifest-credentials-file /dev/stdin --manifest-store-bytes 512`;
  await assert.doesNotReject(
    keepRunning(t, plant(t, {}), line, /credentials were loaded/, /No hashes are stored/, /ws:\/\//),
  );
});
