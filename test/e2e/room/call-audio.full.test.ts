import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { expectAudio, hearsTones, MUSIC, staysStereo } from "./support/call-audio.ts";
import type { CallPage } from "./support/call-page.ts";
import {
  assertNoProblems,
  type Caller,
  type CallStage,
  connectionStates,
  openCallStage,
  restartsAlone,
  talk,
} from "./support/call-stage.ts";

declare const here: CallPage;
declare const capture: typeof import("#sdk/room/call/index.ts").capture;

describe("a call's audio", () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  it("is mono by default, has the bitrate of its own stream, and turns stereo in both directions", async (t) => {
    const enter = stage.room(t);
    const [ann, ben] = [await enter(), await enter()];
    for (const each of [ann, ben]) await each.run(() => here.join());
    await ann.run(() => here.sendTones({ label: "music", audioBitsPerSecond: 80_000 }));
    await expectAudio(t, [ben, ann], ["mono", 80]);
    await ann.run(() => here.sent.stop());
    await ann.run(() => here.sendTones({ label: "music" }));
    await expectAudio(t, [ben, ann], ["mono", 32]);
    await ann.run(() => here.sent.stop());
    await Promise.all([
      ann.run((options) => here.sendTones(options), MUSIC),
      ben.run((options) => here.sendTones(options), { ...MUSIC, audioBitsPerSecond: 256_000 }),
    ]);
    await Promise.all([
      expectAudio(t, [ben, ann], ["stereo", 128]),
      expectAudio(t, [ann, ben], ["stereo", 256]),
    ]);
    for (const each of [ann, ben]) assert.deepEqual(await connectionStates(each), ["stable"]);
    await assertNoProblems(ann, ben);
  });

  it("is captured in stereo without voice processing, unless a constraint asks for it", async (t) => {
    const ann = await stage.room(t)();
    const settings = await ann.run(async () => {
      const all = [];
      for (const options of [
        { microphone: true, stereo: true },
        { microphone: { autoGainControl: true }, stereo: true },
        { microphone: true, screen: true, stereo: true },
        { microphone: true },
      ]) {
        const stream = await capture(options);
        const got = stream.getAudioTracks()[0]?.getSettings();
        all.push([got?.echoCancellation, got?.noiseSuppression, got?.autoGainControl, got?.channelCount]);
        for (const track of stream.getTracks()) track.stop();
      }
      return all;
    });
    assert.deepEqual(settings[0], [false, false, false, 2]);
    assert.deepEqual(settings[1]?.slice(0, 3), [false, false, true]);
    assert.deepEqual(settings[2], settings[0]);
    assert.deepEqual(settings[3], [true, true, true, 1]);
  });

  it("stays mono, and connected, in a browser that refuses edited descriptions", async (t) => {
    const enter = stage.room(t);
    const pair: [Caller, Caller] = [await enter(), await enter()];
    for (const each of pair)
      await each.run(`{
        const { prototype } = RTCPeerConnection, set = prototype.setLocalDescription;
        prototype.setLocalDescription = function (given) {
          return /stereo/.test(given?.sdp) ? Promise.reject(new Error("edited")) : set.call(this, given);
        };
      }`);
    await talk(...pair);
    for (const each of pair) await each.run((options) => here.sendTones(options), MUSIC);
    await Promise.all([hearsTones(...pair, "mono"), hearsTones(pair[1], pair[0], "mono")]);
    for (const each of pair) await restartsAlone(each, pair);
    for (const each of pair) assert.equal((await connectionStates(each)).length, 1);
  });

  it("turns stereo during a video call, and stays so after ICE restarts", async (t) => {
    const enter = stage.room(t);
    await staysStereo(t, [await enter(), await enter()], "during a video call");
  });
});
