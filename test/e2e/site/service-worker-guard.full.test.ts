import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { runningServer } from "../../support/signaling/running-server.ts";
import { signedToken, TOKEN_SECRET } from "../../support/signaling/tokens.ts";
import { waitFor } from "../../support/wait-for.ts";
import { controlled, openWorkerStage, servePage, workerTag } from "./support/worker-page.ts";

const SIZE = 5_000_000;

test("the files of a guarded tab and of an unguarded one each reach only that tab's engine", async (t) => {
  const stage = await openWorkerStage({ sizes: { "paid.bin": SIZE, "free.bin": SIZE } });
  t.after(() => stage.close());
  const server = await runningServer(t, { tokenSecret: TOKEN_SECRET });
  const guard = `data-auth-headers="Cookie" data-token="${await signedToken({})}"`;
  servePage(stage, "/guarded.html", workerTag(stage, guard).replace(stage.signalUrl, server.url));
  servePage(stage, "/public.html", workerTag(stage));
  const { page: guarded, context } = await stage.open("/guarded.html");
  await controlled(guarded);
  const unguarded = await context.newPage();
  await unguarded.goto(`${stage.origin.url}/public.html`);
  await controlled(unguarded);
  const had = (page: Page) => page.evaluate("Rivulet.current.stats.resources.map(({ path }) => path).join()");
  for (const [page, name] of [
    [guarded, "paid"],
    [unguarded, "free"],
  ] as const) {
    await page.evaluate("Rivulet.current.ready");
    const size = `fetch("/assets/${name}.bin").then((response) => response.blob()).then(({ size }) => size)`;
    assert.equal(await page.evaluate(size), SIZE);
    await waitFor(async () => String(await had(page)).includes(name));
  }
  assert.doesNotMatch(String(await had(unguarded)), /paid/);
  assert.doesNotMatch(String(await had(guarded)), /free/);
});
