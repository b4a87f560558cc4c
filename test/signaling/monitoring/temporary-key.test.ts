import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULTS, MemoryHub } from "#signaling/index.ts";
import { reportTemporaryKey } from "#signaling/monitoring/temporary-key.ts";
import { keptLog, runningServer } from "../../support/signaling/running-server.ts";

const origins = ["https://cdn.example"];

test("only a cluster is warned of a temporary key", async (t) => {
  const { logger, lines } = keptLog();
  await runningServer(t, { origins }, { logger });
  assert.doesNotMatch(lines.join(), /temporary key/);
  await runningServer(t, { origins }, { logger }, (events) => new MemoryHub().connect(events));
  assert.match(lines.join(), /temporary key.*--manifest-key-file/);
});

test("a cluster with a key file, or without a manifest service, is not warned", () => {
  const { logger, lines } = keptLog();
  reportTemporaryKey({ ...DEFAULTS, origins, manifestKeyFile: "key.pem" }, true, logger);
  reportTemporaryKey(DEFAULTS, true, logger);
  assert.deepEqual(lines, []);
});
