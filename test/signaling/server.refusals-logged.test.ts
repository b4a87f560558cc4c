import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogFields } from "#signaling/monitoring/logger.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { runningServer } from "../support/signaling/running-server.ts";
import { refusedUpgrade, TestClient } from "../support/signaling/test-client.ts";

/** What an operator reads who left the log as it is. */
function told() {
  const lines: LogFields[] = [];
  const logger = { ...SILENT_LOGGER, info: (fields: LogFields) => void (fields.code && lines.push(fields)) };
  return { lines, runtime: { logger } };
}

test("the log names each reason for refusing a client once, and the page that the client came from", async (t) => {
  const { lines, runtime } = told();
  const options = { allowOrigins: ["https://www.example"], maxConnections: 1 };
  const server = await runningServer(t, options, runtime);
  for (const origin of ["https://example", "https://other.example"])
    await refusedUpgrade(server.url, { origin });
  await refusedUpgrade(`${server.url}/nowhere`);
  await TestClient.connect(server.url, { origin: "https://www.example" });
  for (let n = 0; n < 2; n++) await refusedUpgrade(server.url, { origin: "https://www.example" });
  assert.deepEqual(
    lines.map(({ code, origin }) => [code, origin]),
    [
      ["origin-not-allowed", "https://example"],
      ["too-many-connections", "https://www.example"],
    ],
  );
});

test("the log says once what is wrong with tokens", async (t) => {
  const { lines, runtime } = told();
  const server = await runningServer(t, { tokenSecret: "s".repeat(32) }, runtime);
  for (const token of ["junk", "other"]) {
    const client = await TestClient.connect(`${server.url}/?token=${token}`);
    await client.closed;
  }
  assert.deepEqual(
    lines.map(({ code }) => code),
    ["token-invalid"],
  );
  assert.equal(typeof lines[0]?.reason, "string");
});
