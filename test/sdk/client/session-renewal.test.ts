// Mocked timers would leak those of the connections that earlier files opened with `fetch`.
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { SessionRenewal } from "#sdk/client/session-renewal.ts";
import { settled } from "#test/support/client/sample.ts";

/** Sessions are numbered from 0. `log` has what happens to them, and in which second. */
function renewing(t: TestContext, failures = 0) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const log: string[] = [];
  let seconds = 0;
  const note = (what: string) => void log.push(`${seconds} ${what}`);
  const session = (id: number) => ({
    id,
    retire: () => note(`retire ${id}`),
    close: async () => note(`close ${id}`),
  });
  let current = session(0);
  const renewal = new SessionRenewal<typeof current>({
    now: () => seconds * 1000,
    random: { next: () => 1, below: () => 0 },
    problem: ({ code }) => note(code),
    use: (next) => {
      current = next;
    },
    async start({ id }) {
      note("start");
      if (failures-- > 0) throw new Error("The manifest is missing.");
      return session(id + 1);
    },
  });
  const pass = async (count: number) => {
    for (let i = 0; i < count; i++) {
      seconds++;
      t.mock.timers.tick(1000);
      await settled();
    }
  };
  return { log, pass, renewal, renew: () => renewal.renew(current) };
}

test("a start that fails is retried with backoff, and the old session lingers", async (t) => {
  const { log, pass, renew } = renewing(t, 2);
  renew();
  await pass(60);
  assert.deepEqual(log, ["1 start", "3 start", "7 start", "7 retire 0", "37 close 0"]);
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

test("closing ends the sessions that linger, and starts no other", async (t) => {
  const { log, pass, renew, renewal } = renewing(t);
  renew();
  await pass(1);
  renew();
  await renewal.close();
  await pass(60);
  assert.deepEqual(log, ["1 start", "1 retire 0", "1 close 0"]);
});
