import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { Emitter } from "#sdk/base/emitter.ts";
import type { RivuletError } from "#sdk/base/errors.ts";
import { reachability } from "#sdk/plugins/reachability/plugin.ts";
import { discoveryStage } from "#test/support/client/discovery-stage.ts";
import { contentNo, dialNo, identity } from "../../../support/signaling/identities.ts";

const content = contentNo(1);
const SDP = "a=candidate:1 1 udp 1 a.local 5000 typ host";

/** A watched tracker in virtual time. Each peer has one dial, with its number. */
function stage(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const policyChanges = new Emitter<{ change: undefined }>();
  const problems: RivuletError[] = [];
  const reported: string[] = [];
  const gone = new Set<string>();
  const parts = {
    options: { iceServers: [], iceTransportPolicy: "all" },
    environment: {},
    conditions: { relayOnly: false },
    policy: { onChange: (listener: () => void) => policyChanges.on("change", listener) },
    problem: (error: RivuletError) => problems.push(error),
  };
  const { tracker, server, hooks } = discoveryStage(
    (discovery) => {
      const session = { parts: { ...parts, discovery }, hooks: [] };
      return reachability.start?.(session as never);
    },
    {
      introduce({ to, dial }) {
        if (gone.has(to)) server.onUnknownPeer(to, dial);
      },
      reportUnreachable: (cause) => reported.push(cause),
    },
  );
  const signalOf = (type: string, n: number) => ({ content, dial: dialNo(n), signal: { type, sdp: SDP } });
  const send = (type: string, n = 1) => tracker.introduce({ to: identity(n).peer, ...signalOf(type, n) });
  const receive = (type: string, n = 1) =>
    server.onIntroduction({ from: identity(n).peer, ...signalOf(type, n) });
  return {
    ...{ problems, reported, hooks, tracker, server, send, receive },
    dial: (n = 1) => [send("offer", n), receive("answer", n)],
    changePolicy: () => policyChanges.emit("change", undefined),
    leave: (n = 1) => gone.add(identity(n).peer),
    connect: () => hooks.onEvent?.({ type: "peer-connected" } as never),
    pass: (seconds: number) => {
      for (let passed = 0; passed < seconds; passed++) t.mock.timers.tick(1000);
    },
    sleep: (seconds: number) => t.mock.timers.tick(seconds * 1000),
  };
}

test("answered dials that time out are reported once, to the page and to the server", (t) => {
  const { dial, pass, problems, reported } = stage(t);
  for (const n of [1, 2]) dial(n);
  pass(16);
  assert.equal(problems.length, 0);
  pass(1);
  assert.deepEqual(reported, ["no-stun"]);
  dial(3);
  pass(60);
  assert.deepEqual(
    problems.map(({ code, cause }) => [code, cause]),
    [["peers-unreachable", "no-stun"]],
  );
  assert.match(problems[0]?.message ?? "", /--stun-port 3478/);
});

test("the side that answered reports too, and so does a page of whose peers only some left", (t) => {
  const { dial, leave, send, receive, pass, reported } = stage(t);
  dial(1);
  leave(1);
  receive("offer", 2);
  send("answer", 2);
  pass(17);
  assert.deepEqual(reported, ["no-stun"]);
});

const HARMLESS: Record<string, (page: ReturnType<typeof stage>) => unknown> = {
  "the peer never answers": ({ send }) => send("offer"),
  "the peer answers late": ({ send, pass, receive }) => [send("offer"), pass(6), receive("answer")],
  "the peer answers its own offer": ({ receive }) => [receive("offer"), receive("answer")],
  "the peer refuses": ({ dial, receive }) => [dial(), receive("refuse")],
  "this page refuses": ({ send, receive }) => [receive("offer"), send("refuse")],
  "the peer leaves after its answer": ({ dial, pass, leave }) => [dial(), pass(3), leave()],
  "the connection takes 14 s": ({ dial, pass, connect }) => [dial(), pass(14), connect()],
  "the next dial connects": ({ dial, pass, connect }) => [dial(), pass(16), connect()],
  "the page has had a peer": ({ dial, connect }) => [connect(), dial()],
  "the tracker is lost meanwhile": ({ dial, server }) => [dial(), server.onDown(), server.onUp()],
  "the answer cannot be sent": ({ server, send, receive }) => [
    server.onDown(),
    receive("offer"),
    send("answer"),
  ],
  "the machine sleeps": ({ dial, sleep }) => [dial(), sleep(600)],
  "the page leaves its peers": ({ dial, tracker }) => [dial(), tracker.allow(false)],
  "the page is destroyed": ({ dial, hooks }) => [dial(), hooks.close?.()],
};

for (const [what, happen] of Object.entries(HARMLESS))
  test(`nothing is reported when ${what}`, (t) => {
    const page = stage(t);
    happen(page);
    page.pass(60);
    assert.deepEqual([page.problems, page.reported], [[], []]);
  });

test("a dial that a change of policy ends is no failure", (t) => {
  const { dial, changePolicy, pass, problems } = stage(t);
  dial();
  changePolicy();
  pass(60);
  assert.deepEqual(problems, []);
});
