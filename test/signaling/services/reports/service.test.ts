import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "../../../support/full.ts";
import { ReportingCrowd, sumsOfMetrics, sumsOfStatus } from "../../../support/signaling/reporting-crowd.ts";
import { httpUrl, runningServer } from "../../../support/signaling/running-server.ts";
import { waitFor } from "../../../support/wait-for.ts";

const CLIENTS = isFull ? 1000 : 60;

test("the status and the metrics have exactly what a crowd has reported, and no title that one client made up", async (t) => {
  const server = await runningServer(t, { trustProxy: ["loopback"] });
  const crowd = new ReportingCrowd();
  await crowd.connect(server.url, CLIENTS);
  for (let round = 0; round < 3; round++) crowd.report();
  await waitFor(() => server.stats().messagesReceived === 4 * CLIENTS);
  const status = await server.status();
  assert.deepEqual(sumsOfStatus(status), crowd.sums);
  assert.deepEqual(sumsOfMetrics(await (await fetch(httpUrl(server, "/metrics"))).text()), crowd.sums);
  assert.ok(!status.titles.some(({ name }) => name.startsWith("junk")));
  crowd.close();
  await waitFor(async () => (await server.status()).totals.viewers === 0);
});
