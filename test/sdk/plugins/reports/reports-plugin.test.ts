import assert from "node:assert/strict";
import { test } from "node:test";
import { QualityLog } from "#sdk/client/quality/quality-log.ts";
import { Account } from "#sdk/client/stats/account.ts";
import { reports } from "#sdk/plugins/reports/reports-plugin.ts";
import { discoveryStage } from "#test/support/client/discovery-stage.ts";

test("a dial counts once it is answered and has an outcome", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval", "Date"] });
  const context = { account: new Account(), quality: new QualityLog(), environment: { now: Date.now } };
  const { hooks, server } = discoveryStage(() => reports.setUp?.(context as never));
  const sent: number[][] = [];
  await hooks.beforeConnect?.({ policy: { group: "peers", onChange: () => () => undefined } } as never);
  hooks.onReportChannel?.({
    everyMs: 15_000,
    isOpen: true,
    send: ({ dials, dialsOpened }) => sent.push([dials, dialsOpened]),
  });
  hooks.onStart?.({ ledger: { read() {} } } as never);
  const signal = (from: string, type: string) => server.onIntroduction({ from, signal: { type } } as never);

  for (const peer of ["opens", "fails", "leaves"]) signal(peer, "answer");
  signal("refuses", "refuse");
  signal("dials us", "offer");
  for (const peer of ["opens", "dials us"]) hooks.onEvent?.({ type: "peer-connected", peer } as never);
  server.onUnknownPeer("leaves" as never, "" as never);
  t.mock.timers.tick(15_000);
  signal("fails at the end", "answer");
  t.mock.timers.tick(6000);
  signal("has had no time", "answer");
  hooks.close?.();
  assert.deepEqual(sent.slice(1), [
    [2, 1],
    [1, 0],
  ]);
});
