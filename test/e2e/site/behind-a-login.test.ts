import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "puppeteer-core";
import { openStage } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";

const SIZES = { "open.bin": 200_000, "members.bin": 200_000 };

test("a member uploads its public file, and a guest gets nothing of the other, also without its own probe", async (t) => {
  const stage = await openStage({
    sizes: SIZES,
    // The member's HTTP cache has a fresh copy, which must not pass for the origin's response.
    cacheControl: "max-age=600",
    admits: ({ url, headers }) => url !== "/assets/members.bin" || headers.cookie === "member=1",
  });
  t.after(() => stage.close());
  const logIn = (page: Page) =>
    page.browserContext().setCookie({ name: "member", value: "1", domain: "127.0.0.1" });
  const member = await stage.open("/page.html", logIn);
  assertRight(stage, await fetchAll(member, Object.keys(SIZES)));
  const guest = await stage.open();
  assertRight(stage, await fetchAll(guest, ["open.bin"]));
  assert.equal((await stats(guest)).peerBytes, SIZES["open.bin"]);
  const { uploadedBytes } = await waitForStats(member, (now) => now.uploadedBytes >= SIZES["open.bin"]);

  // The rest of a response is not probed, so this request reaches the member.
  for (const init of ["{ isRest: true }", "{}"]) {
    const status = `Rivulet.current.fetch("/assets/members.bin", ${init}).then(({ status }) => status)`;
    assert.equal(await guest.page.evaluate(status), 403);
  }
  await waitFor(() => member.console.some((line) => line.includes("data-share-behind-login")));
  assert.equal((await stats(member)).uploadedBytes, uploadedBytes);
  assert.equal(await member.page.evaluate("document.cookie"), "member=1");
});
