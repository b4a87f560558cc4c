import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Room } from "#sdk/room/api.ts";
import { fullTest } from "../../support/full.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type CallStage,
  connectionStates,
  flowBothWays,
  flows,
  hears,
  lastEvent,
  openCallStage,
  restartsAlone,
  shows,
  talk,
} from "./support/call-stage.ts";

declare const here: CallPage;
declare const room: Room;

describe("a call", () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  it("plays two members' cameras and a microphone, until one of them leaves", async (t) => {
    const enter = stage.room(t);
    const [ann, ben] = [await enter(), await enter()];
    await talk(ann, ben);
    await hears(ben, ann);
    await ann.run(() => room.leave());
    await lastEvent(ben, "end camera");
    assert.deepEqual(await connectionStates(ann), ["closed"]);
    await assertNoProblems(ann, ben);
  });

  fullTest("sends to one or to all, and connects only those who are in it and have media", async (t) => {
    const enter = stage.room(t);
    const [ann, ben, cat, late] = [await enter(), await enter(), await enter(), await enter()];
    await ann.sees(3);
    for (const each of [ann, ben, cat]) await each.run(() => here.join());
    await ann.run(
      (to) => here.send({ label: "screen", to }, { microphone: true, screen: { height: 180, frameRate: 5 } }),
      ben.id,
    );
    await flows(ben, ann, "screen");
    await shows(ben, ann, ({ audioBytes }) => audioBytes > 0, "screen");
    assert.deepEqual(await connectionStates(cat), []);

    await ann.run(() => here.send());
    await Promise.all([flows(ben, ann), flows(cat, ann), flows(ben, ann, "screen")]);
    assert.deepEqual(await cat.run(() => here.events), ["stream camera"]);
    const arriving = await cat.run(() => here.stats("inbound-rtp"));
    assert.equal(arriving.filter(({ bytesReceived }) => bytesReceived).length, 1);
    assert.equal((await connectionStates(ann)).length, 2);
    assert.equal(
      await cat.run(() => new Promise((heard) => here.call.on("stream", ({ from }) => heard(from)))),
      ann.id,
    );

    await late.run(() => here.join());
    await flows(late, ann);
    await ann.run(() => here.sent.stop());
    for (const each of [ben, cat, late]) await lastEvent(each, "end camera");
    await ann.run(() => room.leave());
    await lastEvent(ben, "end screen");
    assert.deepEqual(await connectionStates(ann), ["closed", "closed", "closed"]);
    await assertNoProblems(ann, ben, cat, late);
  });

  fullTest(
    "continues after one side left it and came back, lost sight of the other, or could not signal",
    async (t) => {
      const enter = stage.room(t);
      const [ann, ben] = [await enter(), await enter()];
      await talk(ann, ben);
      for (const each of [ann, ben]) await restartsAlone(each, [ann, ben]);
      for (const [one, other] of [
        [ann, ben],
        [ben, ann],
      ] as const) {
        await one.run(() => here.call.leave());
        await lastEvent(other, "end camera");
        await one.run(() => {
          here.join();
          return here.send();
        });
        await flowBothWays(one, other);
        const events = await other.run(() => here.events);
        await one.run((id) => here.loseSightOf(id), other.id);
        await flowBothWays(one, other);
        assert.deepEqual(await other.run(() => here.events), events);
      }
      await ann.run(() => {
        here.refusals = 1;
        return here.send({ label: "second" });
      });
      await flows(ben, ann, "second");
      assert.equal((await connectionStates(ann)).filter((state) => state !== "closed").length, 1);
      await ann.run((id) => {
        here.refusals = 1;
        here.call.leave();
        here.loseSightOf(id);
      }, ben.id);
      await lastEvent(ben, "end second");
      await assertNoProblems(ann, ben);
    },
  );
});
