import assert from "node:assert/strict";
import { after, before, describe, it, type TestContext } from "node:test";
import { FAKE_DEVICE_PREFERENCES, type Firefox, launchFirefox } from "../../support/firefox.ts";
import { waitFor } from "../../support/wait-for.ts";
import { staysStereo } from "./support/call-audio.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  connectionStates,
  flowBothWays,
  flows,
  hears,
  lastEvent,
  openCallStage,
  ordered,
  restartsAlone,
  shows,
  talk,
} from "./support/call-stage.ts";
import { FRAME, followsElement, watching } from "./support/call-windows.ts";

declare const here: CallPage;
declare const capture: typeof import("#sdk/room/call/index.ts").capture;

const CROSSINGS = 10;
/** By default the fake camera draws 30 frames a second, however few a page asks for, and pages are drawn 60 times. */
const FEW_FRAMES = { "media.navigator.video.default_fps": 5, "layout.frame_rate": 10 };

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

describe("a call between Chromium and Firefox", () => {
  let stage: CallStage;
  let firefox: Firefox;
  before(async () => {
    stage = await openCallStage();
    firefox = await launchFirefox({ ...FAKE_DEVICE_PREFERENCES, ...FEW_FRAMES });
  });
  after(() => Promise.all([stage?.close(), firefox?.close()]));

  /** A member in Chromium and one in Firefox. */
  async function mixedPair(t: TestContext, polite: string): Promise<[Caller, Caller]> {
    const enter = stage.room(t);
    return ordered([await enter(), await enter({ browser: firefox.browser })], polite === "Chromium");
  }

  it("mutes, hides, and changes camera and screen without a negotiation", async (t) => {
    const pair = await mixedPair(t, "Firefox");
    await talk(...pair);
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
  });

  for (const polite of ["Chromium", "Firefox"]) {
    it(`with polite ${polite}`, async (t) => {
      const pair = await mixedPair(t, polite);
      await talk(...pair);

      await t.test("keeps its offerer, and so its ICE roles, when the polite side restarts ICE", async () => {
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

      await t.test("plays on if Firefox's checks overtake its new candidates", async (t) => {
        const localPort = () =>
          pair[0].run(() => {
            const ice = here.connections[0]?.getSenders()[0]?.transport?.iceTransport;
            return ice?.getSelectedCandidatePair()?.local.port;
          });
        const first = await localPort();
        await pair[0].run("here.connections[0].addIceCandidate = async () => {}");
        t.after(() => pair[0].run("delete here.connections[0].addIceCandidate"));
        await restartsAlone(pair[0], pair);
        await waitFor(localPort, { until: (port) => port !== first });
        await flowBothWays(...pair);
        assert.deepEqual(await Promise.all(pair.map(connectionStates)), [["stable"], ["stable"]]);
      });

      await t.test(`keeps its connection through ${CROSSINGS} crossing offers`, async () => {
        const both = (step: (each: Caller) => Promise<unknown>) => Promise.all(pair.map(step));
        for (const each of pair) await restartsAlone(each, pair);
        // A round in which an earlier offer was still on its way may have no crossing.
        for (let round = 0, crossings = 0; crossings < CROSSINGS; round++) {
          assert.ok(round < 100, "The offers do not cross");
          await both((each) =>
            each.run(() => {
              here.held = [];
            }),
          );
          if (round === CROSSINGS / 2) await both((each) => each.run(() => here.send({ label: "second" })));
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
        await Promise.all([
          flowBothWays(...pair),
          flows(...pair, "second"),
          flows(pair[1], pair[0], "second"),
        ]);
        await shows(...pair, ({ audioBytes }) => audioBytes > 0, "second");
        assert.deepEqual(await both(connectionStates), [["stable"], ["stable"]]);
        await assertNoProblems(...pair);
      });
    });
  }

  it("plays again after ICE has failed in Firefox", async (t) => {
    const pair = await mixedPair(t, "Chromium");
    await talk(...pair);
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

  it("is stereo from the start with impolite Firefox, also after ICE restarts", async (t) => {
    await staysStereo(t, await mixedPair(t, "Chromium"), "from the start");
  });

  it("turns stereo during a video call with polite Firefox, and stays so after ICE restarts", async (t) => {
    await staysStereo(t, await mixedPair(t, "Firefox"), "during a video call");
  });

  it("follows an element between documents in Firefox", async (t) => {
    const [viewer, sender] = await watching(stage, t, firefox.browser);
    await viewer.run(FRAME);
    await followsElement(viewer, sender);
  });
});
