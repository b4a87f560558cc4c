import assert from "node:assert/strict";
import { after, afterEach, before, describe, it } from "node:test";
import { MAX_MEMBERS } from "#demo/src/together/words.ts";
import { holdClipSegment } from "../../demo/support/clip.ts";
import {
  offsetMs,
  openTogether,
  type TogetherStage,
  type Watcher,
} from "../../demo/support/together-stage.ts";
import { startCli } from "../../support/cli/run-cli.ts";
import { Relay } from "../../support/relay.ts";
import { waitFor } from "../../support/wait-for.ts";

const MARKUP = "<img src=x onerror=window.hit=1>";
const IN_STEP_MS = 100;
const SKEWED_CLOCK = "{ const { now } = Date; Date.now = () => now() + 3_611_500; }";

let stage: TogetherStage;

/** Waits until both play the same frame. How soon and how steadily they do is in together-steering.test.ts. */
async function inStep(when: string, [one, other]: [Watcher, Watcher]): Promise<void> {
  const until = (ms: number) => ms < IN_STEP_MS;
  await waitFor(() => offsetMs(one, other), { until, seconds: 90, otherwise: `Apart ${when}` });
}

/** A page whose `join(state)` enters the room without the demo's script. */
async function openStranger(link: string): Promise<Watcher> {
  const stranger = await stage.open(`${stage.site.origin.url}/share.html`);
  await stranger.page.addScriptTag({ url: "/sdk/rivulet-room.js" });
  await stranger.read(
    `window.join = (state) => RivuletRoom.joinRoom("${link}", { signal: "${stage.site.signalUrl}", state })`,
  );
  return stranger;
}

describe("the demo's page for watching together", () => {
  before(async () => {
    stage = await openTogether();
  });
  afterEach(async () => assert.deepEqual(await stage.clear(), []));
  after(() => stage.close());

  it("keeps the video in sync through play, seek, a latecomer, a wrong clock and the starter's leaving", async (t) => {
    const ada = await stage.open();
    await ada.until("document.documentElement.dataset.demo === 'complete'");
    t.after(holdClipSegment(stage.site, "segment-08.m4s"));
    const ben = await stage.open(await ada.link());
    await ben.sees("#status", "1 other");
    await ben.until("rivuletDemoStats().peerBytes > 0");
    await ben.press("Play");
    await inStep("after play", [ada, ben]);

    // A click on the thumb does not seek, and on a slow machine playback has reached the middle by now.
    await ada.page.focus("#position");
    await ada.page.keyboard.press("Home");
    await ada.page.click("#position");
    await ben.sees(".note", "skipped to 0:1");
    await ben.until("video.currentTime > 17");
    await inStep("after a seek", [ada, ben]);

    const cleo = await stage.open(await ada.link(), SKEWED_CLOCK);
    await inStep("after a late join with a clock an hour ahead", [ada, cleo]);
    await cleo.sees("#prompt", "Unmute");
    await cleo.page.click("#prompt");
    await cleo.until("!video.muted && !video.paused");

    await ada.page.goto("about:blank");
    await cleo.sees("#status", "1 other");
    await cleo.page.focus("#position");
    await cleo.page.keyboard.press("Home");
    await ben.sees(".note", "skipped to 0:00");
    await inStep("after a seek by the wrong clock", [ben, cleo]);

    await ben.press("Pause");
    await cleo.until("video.paused");
    const seconds = (watcher: Watcher) => watcher.read<number>("video.currentTime");
    await waitFor(async () => Math.abs((await seconds(ben)) - (await seconds(cleo))) * 1000 < IN_STEP_MS);
  });

  it("asks for a press where not even a muted video may start, and then catches up", async () => {
    const ada = await stage.open();
    await ada.press("Play");
    const ben = await stage.open(
      await ada.link(),
      `HTMLVideoElement.prototype.play = async function () {
        if (!navigator.userActivation.hasBeenActive) throw new DOMException("", "NotAllowedError");
        return HTMLMediaElement.prototype.play.call(this);
      }`,
    );
    await ben.sees("#prompt", "Join playback");
    await ben.page.click("#prompt");
    await inStep("after blocked autoplay", [ada, ben]);
  });

  it("invites with one press, and keeps names and messages text", async () => {
    const ada = await stage.open();
    await ada.sees("#alone");
    await ada.page
      .browserContext()
      .overridePermissions(stage.site.origin.url, ["clipboard-read", "clipboard-sanitized-write"]);
    await ada.seesBriefly("#invite", "Link copied", () => ada.page.click("#invite"));
    const ben = await stage.open(await ada.page.evaluate(() => navigator.clipboard.readText()));
    await ben.enter("#name", MARKUP);
    await ada.sees(".face bdi", MARKUP);
    assert.deepEqual(await ada.texts("#alone"), []);
    await ben.enter("#message", MARKUP);
    await ada.sees(".bubble", MARKUP + MARKUP);
    await ben.press("Play");
    await ada.sees(".note", `${MARKUP} started the video`);
    await ben.press("Pause");
    await ada.seesBriefly("#rising bdi", MARKUP, () => ben.press("Love"));
    for (const each of [ada, ben]) assert.equal(await each.read("document.images.length"), 0);

    await ben.page.reload();
    await ben.sees(".face.own", MARKUP);
    await ben.page.browserContext().overridePermissions(stage.site.origin.url, []);
    await ben.page.click("#invite");
    await ben.until("document.activeElement.value === location.href");
  });

  it("takes no harm from states and messages of any type and size", async () => {
    const ada = await stage.open();
    const stranger = await openStranger(await ada.link());
    await stranger.read("window.room = join({ name: { toString: 1 } }); room.answer('clock', Date.now)");
    await ada.sees(".face", "Guest");
    await stranger.page.evaluate(`(async () => {
      for (const odd of [null, -1, 1e308, true, [], { toString: 1 }]) {
        room.setState({ name: odd, film: { turn: 1, by: "x", playing: true, seconds: odd, atMs: 0 } });
        for (const value of [odd, { text: odd }, "__proto__", new Uint8Array(9)])
          for (const topic of ["chat", "reaction"]) await room.topic(topic).send(value);
        // Of states in quick succession only the last is sent.
        await new Promise((resolve) => setTimeout(resolve, 60));
      }
      room.setState({ name: "W".repeat(3000), film: "play" });
      await room.topic("chat").send({ text: "W".repeat(500_000) });
    })()`);
    await ada.sees(".face", "WWW…");
    await ada.sees(".bubble p", "WWW…");
    assert.deepEqual(await ada.texts(".bubble p, #rising div"), [`${"W".repeat(1999)}…`]);
    assert.deepEqual(await ada.read("[video.paused, document.documentElement.scrollWidth]"), [true, 390]);
    await ada.press("Play");
    await ada.until("video.currentTime > 0");
  });

  it("shows a face while its camera is on, and says when the camera is refused", async () => {
    const ada = await stage.open();
    const ben = await stage.open(
      await ada.link(),
      "navigator.mediaDevices.getUserMedia = () => Promise.reject(new DOMException('', 'NotAllowedError'))",
    );
    await ben.press("Turn the camera on");
    await ben.sees(".trouble", "Could not turn on your camera");
    await ada.press("Turn the microphone on");
    await ben.sees(".heard");
    const own = "document.querySelector('.face.own video')";
    const other = "document.querySelector('.face:not(.own) video')";
    for (let round = 0; round < 2; round++) {
      await ada.press("Turn the camera on");
      for (const [watcher, video] of [
        [ada, own],
        [ben, other],
      ] as const) {
        await watcher.sees(".face video");
        const frames = `${video}.getVideoPlaybackQuality().totalVideoFrames`;
        await watcher.until(`${frames} > ${await watcher.read(frames)} + 3`);
      }
      await ada.read(`window.track = ${own}.srcObject.getVideoTracks()[0]`);
      await ada.press("Turn the camera off");
      await ben.until(`${other}.hidden`);
      await ada.until("track.readyState === 'ended'");
    }
  });

  it("says that a link is bad, and that a room is full", async () => {
    const ada = await stage.open(`${stage.site.origin.url}/together.html#cut-off`);
    await ada.sees(".end h2", "This invite link is invalid");
    await Promise.all([ada.page.waitForNavigation(), ada.page.click(".end a")]);
    await ada.sees("#status", "Only you");
    const crowd = await openStranger(await ada.link());
    for (let seat = 1; seat < MAX_MEMBERS; seat++) await crowd.page.evaluate("join({}).ready");
    await ada.sees("#status", `${MAX_MEMBERS - 1} others`);
    const late = await stage.open(await ada.link());
    await late.sees(".end h2", "This room is full");
  });

  it("plays without the server, and says that it is away until it is back", async (t) => {
    const { port } = new URL(stage.site.signalUrl);
    const relay = await Relay.open(Number(port));
    t.after(() => relay.cut());
    await relay.cut();
    const { files, url } = stage.site.origin;
    const page = new TextDecoder().decode(files.get("/together.html"));
    files.set("/relayed.html", Buffer.from(page.replaceAll(`:${port}`, `:${relay.port}`)));
    const ada = await stage.open(`${url}/relayed.html`);
    await ada.sees(".trouble", "The signaling server cannot be reached");
    assert.deepEqual(await ada.texts("#status, #alone"), ["Waiting for the server…"]);
    await ada.press("Play");
    await ada.until("video.currentTime > 0");
    await relay.mend();
    await ada.sees("#status", "Only you");
    assert.deepEqual(await ada.texts(".trouble"), []);
  });

  it("is joined from a terminal by its link alone", async (t) => {
    const ada = await stage.open();
    startCli(t, ["room", await ada.link(), "--name", "Terminal"]);
    await ada.sees(".face", "Terminal");
  });
});
