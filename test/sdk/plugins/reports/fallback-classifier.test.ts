import assert from "node:assert/strict";
import { test } from "node:test";
import type { ContentId, DialId } from "#sdk/base/ids.ts";
import { Account } from "#sdk/client/stats/account.ts";
import { OriginLedger } from "#sdk/client/stats/ledger.ts";
import type { Party } from "#sdk/client/unreachable.ts";
import { FallbackClassifier } from "#sdk/plugins/reports/fallback-classifier.ts";
import { rankReasons } from "#sdk/protocol/index.ts";
import { discoveryStage } from "#test/support/client/discovery-stage.ts";
import { CONTENT, peerId } from "../../../support/client/sample.ts";

const OTHER = peerId("a");
const DIAL = "0".repeat(16) as DialId;
const TITLE = "b".repeat(64) as ContentId;

/** A page that has announced one swarm. `remembered`: what its visitor's last page could not reach. */
function page(remembered?: Party, isUnpaired = false) {
  const clock = { ms: 0 };
  const nothing = () => undefined;
  const classifier = new FallbackClassifier({
    now: () => clock.ms,
    restriction: nothing,
    isUnpaired: () => isUnpaired,
    unreachable: { has: (party) => party === remembered },
  });
  const { tracker, server } = discoveryStage(() => classifier);
  const announce = (swarm = CONTENT, want = 8) => tracker.announce(swarm, { want, complete: false });
  announce();
  return {
    clock,
    classifier,
    tracker,
    server,
    announce,
    lists: (others: number, swarm = CONTENT) =>
      server.onPeers(swarm, others ? [{ peer: OTHER, complete: true }] : [], 1000),
    /** A guess ends in a question mark. */
    verdict: () => {
      const { reason, isGuess } = classifier.judge("not-on-peers");
      return isGuess ? `${reason}?` : reason;
    },
  };
}

/** The verdicts now, after 1 s and after 3 s. */
function overTime({ clock, verdict }: ReturnType<typeof page>): string[] {
  return [0, 1000, 2000].map((ms) => {
    clock.ms += ms;
    return verdict();
  });
}

test("a server that never welcomes, or responds to no announce, counts as down", () => {
  assert.deepEqual(overTime(page()), ["alone?", "no-signaling?", "no-signaling"]);
  assert.equal(page("tracker").verdict(), "no-signaling?");
  const refused = page();
  refused.server.onUp();
  assert.deepEqual(overTime(refused), ["alone?", "no-signaling?", "no-signaling"]);
});

test("dials that do not open count as failed, and from the start if the last page's failed", () => {
  for (const [remembered, first] of [
    [undefined, "too-early?"],
    ["peers", "no-route?"],
  ] as const) {
    const visitor = page(remembered);
    visitor.server.onUp();
    visitor.lists(1);
    assert.deepEqual(overTime(visitor), [first, "no-route?", "no-route"]);
    visitor.classifier.onEvent({ type: "peer-connected", peer: OTHER });
    assert.equal(visitor.verdict(), "not-on-peers");
    visitor.server.onDown();
    assert.equal(visitor.verdict(), "not-on-peers", "Connected peers need no server.");
  }
});

test("a page that is dialled in vain has no route either", () => {
  const visitor = page();
  visitor.server.onUp();
  visitor.lists(0);
  assert.equal(visitor.verdict(), "alone");
  visitor.server.onIntroduction({ from: OTHER, content: CONTENT, dial: DIAL, signal: { type: "offer" } });
  assert.equal(overTime(visitor).at(-1), "no-route");
});

test("a page is alone again when the others have left, and not because it asked for none", () => {
  const leavings: ((visitor: ReturnType<typeof page>) => void)[] = [
    ({ lists }) => lists(0, TITLE),
    ({ server }) => server.onUnknownPeer(OTHER, DIAL),
    ({ tracker }) => tracker.leave(TITLE),
  ];
  for (const leave of leavings) {
    const visitor = page();
    visitor.server.onUp();
    visitor.lists(0);
    visitor.announce(TITLE);
    assert.equal(visitor.verdict(), "alone?");
    visitor.lists(1, TITLE);
    visitor.announce(TITLE, 0);
    visitor.lists(0, TITLE);
    assert.equal(overTime(visitor).at(-1), "no-route");
    visitor.announce(TITLE);
    leave(visitor);
    assert.equal(visitor.verdict(), "alone");
  }
});

test("reading the counts fixes a guess for bytes that the page has, and a closing page loses none", () => {
  const { classifier, server, lists } = page();
  const ledger = new OriginLedger(new Account(), (cause) => classifier.judge(cause));
  ledger.add(1, "too-early");
  ledger.addReported(10, "alone", () => undefined);
  assert.ok(ledger.wouldGuess);
  assert.deepEqual(rankReasons(ledger.read()), [["alone", 1]]);
  assert.ok(!ledger.wouldGuess);
  server.onUp();
  lists(1);
  ledger.flush();
  assert.deepEqual(Object.fromEntries(rankReasons(ledger.read())), { alone: 1, "too-early": 10 });
});

test("a page from which the server hides all peers because of its NAT is not alone, but has no route", () => {
  const verdicts = [false, true].map((isUnpaired) => {
    const { server, lists, verdict } = page(undefined, isUnpaired);
    server.onUp();
    lists(0);
    return verdict();
  });
  assert.deepEqual(verdicts, ["alone", "no-route"]);
});
