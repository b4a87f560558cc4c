import assert from "node:assert/strict";
import { after, before, describe, it, type TestContext } from "node:test";
import type { Room } from "#sdk/room/api.ts";
import { launchChromium } from "../../support/chromium.ts";
import type { RoomPage } from "../../support/pages/room-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import type { CallPage } from "./support/call-page.ts";
import { type CallStage, connectionStates, openCallStage } from "./support/call-stage.ts";

declare const here: CallPage;
declare const room: Room;

/** "code: message" of what a line of JavaScript throws. */
async function failure({ page }: RoomPage, line: string): Promise<string> {
  return String(
    await page.evaluate(`(async () => ${line})().then(() => "none", (e) => e.code + ": " + e.message)`),
  );
}

describe("errors of calls", () => {
  let stage: CallStage;
  before(async () => {
    stage = await openCallStage();
  });
  after(() => stage?.close());

  async function pageWith(t: TestContext, args: string[]): Promise<RoomPage> {
    const chromium = await launchChromium({ args });
    t.after(() => chromium.close());
    return stage.rooms.open({ context: chromium.browser.defaultBrowserContext() });
  }

  it("a refused camera says where to allow it", async (t) => {
    const page = await pageWith(t, [
      "--use-fake-device-for-media-stream",
      "--use-fake-ui-for-media-stream=deny",
    ]);
    assert.match(await failure(page, "capture({ camera: true })"), /^device-refused: .*camera.*settings/);
  });

  it("a missing and a busy device have their own codes, and leave no screen shared", async (t) => {
    const ann = await stage.room(t)();
    assert.match(
      await failure(ann, "capture({ camera: { deviceId: { exact: 'gone' } } })"),
      /^device-missing: .*camera/,
    );
    // A made-up device is never busy.
    await ann.run(`const devices = navigator.mediaDevices, share = devices.getDisplayMedia.bind(devices);
      devices.getDisplayMedia = async (options) => (window.shared = await share(options));
      devices.getUserMedia = () => Promise.reject(new DOMException("", "NotReadableError"));`);
    assert.match(
      await failure(ann, "capture({ screen: true, microphone: true })"),
      /^device-busy: The microphone/,
    );
    assert.equal(await ann.run("shared.getTracks()[0].readyState"), "ended");
  });

  it("each mistake of a program says what to do", async (t) => {
    const ann = await stage.room(t)();
    await ann.run("call = joinCall(room); stream = new MediaStream(); sent = call.send(stream); 0");
    for (const [line, expected] of [
      ["capture({})", /^bad-option: Specify what/],
      ["capture({ video: true })", /^bad-option: .*microphone, camera, screen/],
      ["capture({ camera: 'back' })", /^bad-option: `camera`/],
      ["capture({ camera: true, screen: true })", /^bad-option: .*one by one/],
      ["capture({ microphone: true, stereo: 2 })", /^bad-option: `stereo` must/],
      ["capture({ camera: true, stereo: true })", /^bad-option: `stereo` needs a microphone/],
      ["joinCall()", /^bad-option: .*joinRoom/],
      ["joinCall(room)", /^bad-option: .*already/],
      ["call.send(Promise.resolve(stream))", /^bad-option: .*await/],
      ["call.send(stream)", /^bad-option: "camera" is being sent/],
      ["call.send(stream, { lable: 'a' })", /^bad-option: .*Did you mean `label`/],
      ["call.send(stream, { label: 'a'.repeat(65) })", /^bad-option: `label`/],
      ["call.send(stream, { label: 'a', to: 'all' })", /^bad-option: `to`/],
      ["call.send(stream, { label: 'a', to: '0'.repeat(32) })", /^member-left/],
      ["call.send(stream, { label: 'a', stereo: 'yes' })", /^bad-option: `stereo`/],
      ["call.send(stream, { label: 'a', audioBitsPerSecond: 128 })", /^bad-option: .*6000 to 510000/],
      ["call.send(stream, { label: 'a', audioBitsPerSecond: 510001 })", /^bad-option: .*6000 to 510000/],
      ["call.send(stream, { label: 'a', audioBitsPerSecond: '64000' })", /^bad-option: .*an integer/],
      ["[...'abcd'].map((label) => call.send(stream, { label }))", /^bad-option: .*at most 4/],
      ["call.on('track', () => {})", /^bad-option: .*stream-end/],
      ["call.play(stream, new Audio())", /^bad-option: .*`stream` event/],
      ["call.play(sent, null)", /^bad-option: .*<video>/],
      ["call.watch(room.self.id, 'a', { height: NaN })", /^bad-option: `height`/],
      ["sent.mute('camera')", /^bad-option: .*"video"/],
      ["sent.replace(stream)", /^bad-option: .*track/],
      ["room.leave().then(() => call.send(stream))", /^destroyed/],
      ["joinCall(room)", /^destroyed/],
    ] as const) {
      assert.match(await failure(ann, line), expected, line);
    }
  });

  it("a member's malformed signals are reported once, and it cannot make a page dial in a loop", async (t) => {
    const enter = stage.room(t);
    const [one, other] = [await enter(), await enter()];
    await Promise.all([one.sees(1), other.sees(1)]);
    for (const [ann, faulty] of [
      [one, other],
      [other, one],
    ] as const) {
      await ann.run(() => {
        here.join();
        return here.send();
      });
      await faulty.run(async (to) => {
        const open = { type: "open", connection: 1, sdp: "m=audio\nm=video" };
        const signals = [
          null,
          { type: "hello" },
          { type: "streams", sent: [], shown: [] },
          open,
          { type: "bye" },
        ];
        for (let round = 0; round < 30; round++) {
          await Promise.all(signals.map((signal) => room.topic("rivulet:call").send(signal, { to })));
        }
      }, ann.id);
      const made = (await connectionStates(ann)).length;
      assert.ok(made >= 10 && made < 20, `${made} connections`);
      const problems = await ann.run(() => here.problems);
      assert.equal(problems.filter((text) => text.startsWith("protocol-violation")).length, 1);
      await ann.run(() => here.call.leave());
    }
  });

  it("video for a sixth member is a warning, and is sent all the same", async (t) => {
    const ann = await stage.room(t)();
    await ann.run(
      "streams = 0; here.join(); here.send({}, { camera: { width: 160, height: 90, frameRate: 1 } })",
    );
    for (let others = 1; others <= 6; others++) {
      assert.deepEqual(await ann.run(() => here.problems), []);
      await ann.run(
        `joinCall(joinRoom(room.link, { signal: "${stage.rooms.signalUrl}" })).on("stream", () => streams++)`,
      );
      await waitFor(() => ann.run(`streams === ${others}`));
    }
    assert.match(await ann.run(() => here.problems.join("\n")), /^call-crowded: A call with 6 others.*$/);
  });
});
