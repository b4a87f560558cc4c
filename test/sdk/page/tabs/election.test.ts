import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { LeaderElection, type Locks, type TabChannel } from "#sdk/page/tabs/election.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";
import { settled } from "../../../support/client/sample.ts";
import { FakeLocks } from "../../../support/site/fake-locks.ts";
import { waitFor } from "../../../support/wait-for.ts";

/** A browser whose tabs can be frozen. */
function sleepyBrowser(t: TestContext) {
  useVirtualTime(t);
  const locks = new FakeLocks();
  const sent: string[] = [];
  const name = crypto.randomUUID();
  const open = (tab: string) => {
    const channel = new BroadcastChannel(name);
    const sleeper = { isAsleep: false, standDown: () => candidacy.withdraw() };
    const tabs = {
      postMessage: (message: unknown) => channel.postMessage(message),
      addEventListener: (_type: string, listener: (event: MessageEvent) => void) =>
        channel.addEventListener("message", (event) => {
          if (!sleeper.isAsleep) listener(event as MessageEvent);
        }),
    };
    const onLead = () => sent.push(`${tab} leads`);
    const onLost = () => sent.push(`${tab} lost it`);
    const candidacy = new LeaderElection({ name, locks, channel: tabs as TabChannel, onLead, onLost });
    t.after(() => {
      candidacy.withdraw();
      channel.close();
    });
    return Object.assign(sleeper, { candidacy });
  };
  return { open, sent };
}

test("who finds the leader asleep leads in its place, and that one learns of it", async (t) => {
  const { open, sent } = sleepyBrowser(t);
  const first = open("first");
  await settled();
  first.isAsleep = true;
  const second = open("second");
  await waitFor(() => sent.length > 1);
  assert.deepEqual(sent.sort(), ["first leads", "first lost it", "second leads"]);
  first.standDown();
  second.standDown();
});

test("a leader that is awake is left in place, however often it is doubted", async (t) => {
  const { open, sent } = sleepyBrowser(t);
  open("first");
  await settled();
  const second = open("second");
  await Promise.all([second.candidacy.checkLeader(), second.candidacy.checkLeader()]);
  await second.candidacy.checkLeader();
  assert.deepEqual(sent, ["first leads"]);
});

/** Tabs that join the election one after the other. */
function election(locks: Locks | undefined) {
  const led: string[] = [];
  return {
    led,
    stand(name: string, of = "site") {
      const onLead = () => led.push(name);
      const candidacy = new LeaderElection({
        name: of,
        locks,
        channel: undefined,
        onLead,
        onLost: () => undefined,
      });
      return () => candidacy.withdraw();
    },
  };
}

test("the first tab leads immediately, and the next when it withdraws", async () => {
  const { led, stand } = election(new FakeLocks());
  const standDown = stand("first");
  stand("second");
  stand("third");
  await settled();
  assert.deepEqual(led, ["first"]);
  standDown();
  await settled();
  assert.deepEqual(led, ["first", "second"]);
});

test("each manifest has a leader of its own", async () => {
  const { led, stand } = election(new FakeLocks());
  stand("one", "a");
  stand("other", "b");
  await settled();
  assert.deepEqual(led, ["one", "other"]);
});

test("a tab that stood down before its turn is passed over", async () => {
  const { led, stand } = election(new FakeLocks());
  const standDown = stand("first");
  const second = stand("second");
  stand("third");
  await settled();
  second();
  standDown();
  await settled();
  assert.deepEqual(led, ["first", "third"]);
});

test("a tab that stood down as its turn came does not lead, and does not keep the others from it", async () => {
  let turn = async (): Promise<void> => undefined;
  const locks: Locks = {
    request: (_name, _options, held) => {
      turn = held;
      return new Promise(() => undefined);
    },
  };
  const { led, stand } = election(locks);
  stand("late")();
  await turn();
  assert.deepEqual(led, []);
});

test("without locks each tab leads", async () => {
  const { led, stand } = election(undefined);
  stand("one");
  stand("other");
  await settled();
  assert.deepEqual(led, ["one", "other"]);
});

test("where locks are forbidden each tab leads, unless it stood down before that was known", async () => {
  const forbidden: Locks = { request: () => Promise.reject(new DOMException("no", "SecurityError")) };
  const { led, stand } = election(forbidden);
  stand("one");
  stand("other")();
  await settled();
  assert.deepEqual(led, ["one"]);
});
