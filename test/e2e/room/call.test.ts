import assert from "node:assert/strict";
import { after, before, describe, it, type TestContext } from "node:test";
import type { Room } from "#sdk/room/api.ts";
import { FAKE_DEVICE_PREFERENCES, type Firefox, launchFirefox } from "../../support/firefox.ts";
import { casesOf, fullTest, isFull } from "../../support/full.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  connectionStates,
  flowBothWays,
  flows,
  hears,
  openCallStage,
  ordered,
  restartsAlone,
  shows,
  talk,
} from "./support/call-stage.ts";

declare const here: CallPage;
declare const room: Room;
declare const capture: typeof import("#sdk/room/call/index.ts").capture;

async function lastEvent(caller: Caller, event: string): Promise<void> {
  await waitFor(() => caller.run(() => here.events), { until: (events) => events.at(-1) === event });
}

/** Waits until no byte of one kind has come during a run of packets of the other. */
async function getsOnly(viewer: Caller, kind: string): Promise<void> {
  let start = { packets: 0, otherBytes: -1 };
  await waitFor(async () => {
    const all = await viewer.run(() => here.stats("inbound-rtp"));
    const packets = Number(all.find((each) => each.kind === kind)?.packetsReceived ?? 0);
    const otherBytes = Number(all.find((each) => each.kind !== kind)?.bytesReceived ?? 0);
    if (otherBytes !== start.otherBytes) start = { packets, otherBytes };
    return packets > start.packets + (kind === "audio" ? 30 : 4);
  });
}

describe("a call", () => {
  let stage: CallStage;
  let firefox: Firefox;
  before(async () => {
    stage = await openCallStage();
    if (isFull) firefox = await launchFirefox(FAKE_DEVICE_PREFERENCES);
  });
  after(() => Promise.all([stage?.close(), firefox?.close()]));

  /** A member in Chromium and one in Firefox. */
  async function mixedPair(t: TestContext, polite: string): Promise<[Caller, Caller]> {
    const enter = stage.room(t);
    const pair = await ordered(
      [await enter(), await enter({ browser: firefox.browser })],
      polite === "Chromium",
    );
    await talk(...pair);
    return pair;
  }

  it("sends to one or to all, and connects only those who are in it and have media", async (t) => {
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

  fullTest(
    "mutes, hides, and changes camera and screen without a negotiation, in Chromium and Firefox",
    async (t) => {
      const pair = await mixedPair(t, "Firefox");
      const [chromium, fox] = pair;
      async function change(sender: Caller, viewer: Caller): Promise<void> {
        await hears(viewer, sender);
        await sender.run(() => here.sent.mute("audio"));
        await lastEvent(viewer, "muted audio true, video false");
        await getsOnly(viewer, "video");
        await sender.run(async () => {
          here.sent.mute("audio", false);
          here.sent.mute("video");
          here.sent.stream.getVideoTracks()[0]?.stop();
          const cameras = (await navigator.mediaDevices.enumerateDevices()).filter(
            ({ kind }) => kind === "videoinput",
          );
          const deviceId = { exact: cameras.at(-1)?.deviceId ?? "" };
          const camera = await capture({ camera: { deviceId, width: 360, height: 360, frameRate: 5 } });
          await here.sent.replace(camera.getTracks()[0] as MediaStreamTrack);
        });
        await lastEvent(viewer, "muted audio false, video true");
        await getsOnly(viewer, "audio");
        await sender.run(() => here.sent.mute("video", false));
        await shows(viewer, sender, ({ width, height }) => width === 180 && height === 180);
        await viewer.run((from) => here.call.watch(from, "camera", { height: 0 }), sender.id);
        await getsOnly(viewer, "audio");
        await viewer.run((from) => here.call.watch(from, "camera", { height: 120 }), sender.id);
        await shows(viewer, sender, ({ height }) => height === 120);
      }
      await Promise.all([change(chromium, fox), change(fox, chromium)]);
      // Firefox has no screen to share without a display.
      await chromium.run(async () => {
        const screen = await capture({ screen: { height: 360, frameRate: 5 } });
        await here.sent.replace(screen.getTracks()[0] as MediaStreamTrack);
      });
      await shows(fox, chromium, ({ width, height }) => width > height);
      await chromium.run(() => here.sent.stream.getVideoTracks()[0]?.stop());
      await lastEvent(fox, "muted audio false, video true");
      for (const each of pair) assert.equal(await each.run(() => here.descriptions), 1);
      await assertNoProblems(...pair);
    },
  );

  for (const polite of casesOf(["Chromium", "Firefox"])) {
    fullTest(`keeps its offerer, and so its ICE roles, when polite ${polite} restarts ICE`, async (t) => {
      const pair = await mixedPair(t, polite);
      const member = pair[polite === "Chromium" ? 0 : 1];
      const local = () =>
        member.run(() => {
          const { type, sdp = "" } = here.connections[0]?.currentLocalDescription ?? {};
          return { type, ufrag: /a=ice-ufrag:.*/.exec(sdp)?.[0] };
        });
      const first = await local();
      await restartsAlone(member, pair);
      const restarted = await waitFor(local, { until: ({ ufrag }) => ufrag !== first.ufrag });
      assert.deepEqual([first.type, restarted.type], ["answer", "answer"]);
      for (const each of pair) assert.equal(await each.run(() => here.descriptions), 2);
    });

    fullTest(`plays on if Firefox's checks overtake its new candidates, with polite ${polite}`, async (t) => {
      const pair = await mixedPair(t, polite);
      const localPort = () =>
        pair[0].run(() => {
          const ice = here.connections[0]?.getSenders()[0]?.transport?.iceTransport;
          return ice?.getSelectedCandidatePair()?.local.port;
        });
      const first = await localPort();
      await pair[0].run("here.connections[0].addIceCandidate = async () => {}");
      await restartsAlone(pair[0], pair);
      await waitFor(localPort, { until: (port) => port !== first });
      await flowBothWays(...pair);
      assert.deepEqual(await Promise.all(pair.map(connectionStates)), [["stable"], ["stable"]]);
    });

    fullTest(`plays again after ICE has failed in Firefox, with polite ${polite}`, async (t) => {
      const pair = await mixedPair(t, polite);
      // With a wrong password, all connectivity checks of one ICE restart fail.
      await pair[1].run(`{
        const [rtc] = here.connections;
        rtc.setRemoteDescription = ({ type, sdp }) => {
          delete rtc.setRemoteDescription;
          return rtc.setRemoteDescription({ type, sdp: sdp.replaceAll("a=ice-pwd:", "a=ice-pwd:wrong") });
        };
        dispatchEvent(new Event("online"));
      }`);
      await waitFor(() => connectionStates(pair[1]), {
        until: (states) => `${states}` === "closed,stable",
        seconds: 60,
      });
      await flowBothWays(...pair);
      for (const each of pair) assert.deepEqual(await each.run(() => here.problems), []);
    });

    fullTest(`keeps its connection through 50 crossing offers, with ${polite} giving way`, async (t) => {
      const pair = await mixedPair(t, polite);
      const both = (step: (each: Caller) => Promise<unknown>) => Promise.all(pair.map(step));
      for (const each of pair) await restartsAlone(each, pair);
      // A round in which an earlier offer was still on its way may have no crossing.
      for (let round = 0, crossings = 0; crossings < 50; round++) {
        assert.ok(round < 100, "The offers do not cross");
        await both((each) =>
          each.run(() => {
            here.held = [];
          }),
        );
        if (round === 25) await both((each) => each.run(() => here.send({ label: "second" })));
        await both((each) => each.run(() => dispatchEvent(new Event("online"))));
        const held = await waitFor(
          () =>
            both((each) =>
              each.run(() => here.held?.find((signal) => /offer|answer/.test(signal.type))?.type),
            ),
          { until: (types) => types.every(Boolean), seconds: 1 },
        ).catch(() => []);
        if (`${held}` === "offer,offer") crossings++;
        await both((each) => each.run(() => here.release()));
        await waitFor(
          () =>
            both((each) =>
              each.run(() => here.connections.map((rtc) => `${rtc.signalingState} ${rtc.connectionState}`)),
            ),
          { until: (states) => states.every((state) => `${state}` === "stable connected") },
        );
      }
      await pair[1].run(() => here.speak());
      await Promise.all([flowBothWays(...pair), flows(...pair, "second"), flows(pair[1], pair[0], "second")]);
      await shows(...pair, ({ audioBytes }) => audioBytes > 0, "second");
      assert.deepEqual(await both(connectionStates), [["stable"], ["stable"]]);
      await assertNoProblems(...pair);
    });
  }
});
