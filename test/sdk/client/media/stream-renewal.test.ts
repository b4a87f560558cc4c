// Mocked timers would leak those of the connections that earlier files opened with `fetch`.
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { StreamRenewal } from "#sdk/client/media/stream-renewal.ts";
import { settled } from "#test/support/client/sample.ts";

/** `log` has what happens, and in which second. */
function renewing(t: TestContext, failures = 0) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const log: string[] = [];
  let seconds = 0;
  const note = (what: string) => void log.push(`${seconds} ${what}`);
  const renewal = new StreamRenewal({
    now: () => seconds * 1000,
    random: { next: () => 1, below: () => 0 },
    problem: ({ code }) => note(code),
    async replace() {
      note("start");
      if (failures-- > 0) throw new Error("The manifest is missing.");
    },
  });
  const pass = async (count: number) => {
    for (let i = 0; i < count; i++) {
      seconds++;
      t.mock.timers.tick(1000);
      await settled();
    }
  };
  return { log, pass, renewal, renew: () => renewal.renew() };
}

test("a start that fails is retried with backoff", async (t) => {
  const { log, pass, renew } = renewing(t, 2);
  renew();
  await pass(60);
  assert.deepEqual(log, ["1 start", "3 start", "7 start"]);
});

test("streams that keep changing are followed ever more slowly, and reported once", async (t) => {
  const { log, pass, renew } = renewing(t);
  for (const seconds of [1, 2, 4, 8, 100, 1]) {
    renew();
    await pass(seconds);
  }
  assert.deepEqual(
    log.filter((line) => /start|stale/.test(line)),
    ["1 start", "3 start", "7 start", "7 stale-manifest", "15 start", "31 start", "116 start"],
  );
});

test("after closing no other stream is started", async (t) => {
  const { log, pass, renew, renewal } = renewing(t);
  renew();
  await pass(1);
  renew();
  renewal.close();
  await pass(60);
  assert.deepEqual(log, ["1 start"]);
});
