import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { after, before, describe, it, type TestContext } from "node:test";
import { Coturn } from "../../support/coturn.ts";
import { Relay } from "../../support/relay.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  connectionStates,
  flowBothWays,
  hears,
  openCallStage,
  talk,
} from "./support/call-stage.ts";

declare const here: CallPage;

interface Way {
  readonly iceServers: RTCIceServer[];
  readonly iceTransportPolicy: "relay";
}

function reroute(caller: Caller, way: Way): Promise<void> {
  return caller.run((way) => {
    here.configuration = way;
  }, way);
}

function noticesCut(caller: Caller): Promise<boolean> {
  return waitFor(() => caller.run(() => here.connections[0]?.connectionState !== "connected"));
}

// These mostly wait for timers.
describe("a call on a network that changes", { concurrency: true }, () => {
  let stage: CallStage;
  let coturn: Coturn;
  before(async () => {
    stage = await openCallStage();
    coturn = await Coturn.start("a secret", { addresses: ["127.0.0.1"] });
  });
  after(() => Promise.all([stage?.close(), coturn?.dispose()]));

  /** A network is a line to the TURN server. Once it is cut, the addresses that were got through it are gone. */
  async function network(t: TestContext): Promise<{ line: Relay; way: Way }> {
    const line = await Relay.open(coturn.port);
    t.after(() => line.cut());
    const username = `${Math.floor(Date.now() / 1000) + 3600}`;
    const credential = createHmac("sha1", coturn.secret).update(username).digest("base64");
    const urls = `turn:127.0.0.1:${line.port}?transport=tcp`;
    return { line, way: { iceServers: [{ urls, username, credential }], iceTransportPolicy: "relay" } };
  }

  it("moves its connection to new addresses when both sides restart simultaneously", async (t) => {
    const [enter, first, second] = [stage.room(t), await network(t), await network(t)];
    const pair = [await enter(), await enter()] as const;
    for (const each of pair) await reroute(each, first.way);
    await talk(...pair);
    for (const each of pair) {
      await reroute(each, second.way);
      await each.run(() => {
        here.held = [];
      });
    }
    await first.line.cut();
    for (const each of pair)
      await waitFor(() => each.run(() => here.held?.some(({ type }) => type === "offer")));
    for (const each of pair) await each.run(() => here.release());
    await flowBothWays(...pair);
    await hears(...pair);
    for (const each of pair) assert.equal((await connectionStates(each)).length, 1);
    await assertNoProblems(...pair);
  });

  it("comes back when the room's own connection was lost as well", async (t) => {
    const [enter, mobile, fixed] = [stage.room(t), await network(t), await network(t)];
    const [ann, ben] = [await enter(mobile.way), await enter(fixed.way)];
    await talk(ann, ben);
    await mobile.line.cut();
    await noticesCut(ben);
    await mobile.line.mend();
    await flowBothWays(ann, ben);
  });

  it("replaces a connection that the browser closed, without a warning", async (t) => {
    const enter = stage.room(t);
    const pair = [await enter(), await enter()] as const;
    await talk(...pair);
    for (const each of pair) {
      await each.run(() => here.connections.at(-1)?.close());
      await flowBothWays(...pair);
    }
    await assertNoProblems(...pair);
  });

  it("names TURN while media cannot connect, and then plays the same streams over a new connection", async (t) => {
    const [enter, { line, way }] = [stage.room(t), await network(t)];
    const pair = [await enter(), await enter()] as const;
    for (const each of pair) await reroute(each, way);
    await line.cut();
    for (const each of pair)
      await each.run(() => {
        here.join();
        return here.send();
      });
    for (const each of pair) await waitFor(() => each.run(() => here.problems.length), { seconds: 60 });
    await pair[0].say("Are you there?", pair[1].id);
    await line.mend();
    await pair[0].run(() => dispatchEvent(new Event("online")));
    await flowBothWays(...pair);
    for (const each of pair) {
      assert.match(await each.run(() => here.problems.join("\n")), /^connection-failed: .*TURN server.*$/);
      assert.deepEqual(await each.run(() => here.events), ["stream camera"]);
      assert.equal((await connectionStates(each))[0], "closed");
    }
  });
});
