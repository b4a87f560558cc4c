import { QUALITY } from "#sdk/client/quality/page-quality.ts";
import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { watchStrain } from "#sdk/client/cpu/watch-strain.ts";
import { pageQuality } from "#sdk/client/quality/page-quality.ts";
import { FollowerTab } from "#sdk/page/tabs/follower-tab.ts";

interface Scene {
  readonly video?: object;
  readonly hidden?: boolean;
  readonly isIntersecting?: boolean;
}

/** A page on one core that plays an HD video. */
function open(t: TestContext, { video: members, hidden = false, isIntersecting = true }: Scene = {}) {
  const video = Object.assign(new EventTarget(), {
    ...{ videoWidth: 1920, videoHeight: 1080, paused: false, error: null, readyState: 4, playbackRate: 1 },
    ...{ currentTime: 1, played: { length: 1 }, buffered: { length: 1, start: () => 0, end: () => 600 } },
    ...members,
  });
  const globals = {
    HTMLVideoElement: class {},
    document: Object.assign(new EventTarget(), { hidden, querySelectorAll: () => [video] }),
    navigator: { hardwareConcurrency: 1 },
    addEventListener: () => undefined,
    IntersectionObserver: class {
      observe: () => void;
      disconnect = () => undefined;
      constructor(callback: (entries: object[]) => void) {
        this.observe = () => callback([{ isIntersecting }]);
      }
    },
  };
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(globalThis, name, { value, configurable: true });
  let now = 0;
  t.mock.method(performance, "now", () => now);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  pageQuality();
  return {
    video,
    /** Plays for two seconds, in which every timer is late. */
    struggle(event = "timeupdate") {
      for (let sample = 0; sample < 10; sample++) {
        now += 200;
        video.currentTime += 0.2;
        video.dispatchEvent(new Event(event));
        t.mock.timers.tick(100);
      }
    },
  };
}

function watch(t: TestContext) {
  const strains = new Set<string>();
  const stop = watchStrain((strain) => strains.add(strain));
  t.after(stop);
  return { strains, stop };
}

for (const [name, scene, event, expected] of [
  ["an HD video with late timers is busy", {}, "timeupdate", ["busy"]],
  ["one that also waits is overloaded", {}, "waiting", ["overloaded"]],
  ["a small video is never judged", { video: { videoWidth: 960, videoHeight: 540 } }, "waiting", []],
  [
    "one with more pixels than 960×540 is",
    { video: { videoWidth: 962, videoHeight: 540 } },
    "waiting",
    ["overloaded"],
  ],
  ["a hidden page is never judged", { hidden: true }, "waiting", []],
  ["an offscreen video is never judged", { isIntersecting: false }, "waiting", []],
  ["a video without a buffer is never judged", { video: { buffered: { length: 0 } } }, "waiting", []],
  ["a video is not judged after a seek", {}, "seeking", []],
  ["a video is not judged after a change of rate", {}, "ratechange", []],
] as const)
  test(name, (t) => {
    const { struggle } = open(t, scene);
    const { strains } = watch(t);
    struggle(event);
    assert.deepEqual([...strains], expected);
  });

test("a video is judged again after a pause, and no more after the end of the watch", (t) => {
  const { video, struggle } = open(t);
  const { strains, stop } = watch(t);
  struggle();
  const after = (change: () => void) => {
    strains.clear();
    change();
    struggle();
    return strains.size;
  };
  const pause = (paused: boolean) => () => Object.assign(video, { paused });
  assert.deepEqual([after(pause(true)), after(pause(false)), after(stop)], [0, 1, 0]);
});

test("after a downswitch to a small size, a video is judged only if it has shown strain", (t) => {
  const { video, struggle } = open(t);
  const { strains } = watch(t);
  const strainsAt = (videoWidth: number, videoHeight: number, event?: string) => {
    strains.clear();
    Object.assign(video, { videoWidth, videoHeight });
    struggle(event);
    return [...strains];
  };
  assert.deepEqual([strainsAt(1920, 1080, "seeking"), strainsAt(640, 360)], [[], []]);
  assert.deepEqual([strainsAt(1920, 1080), strainsAt(640, 360)], [["busy"], ["busy"]]);
});

test("the leader learns of the strain in a follower tab", async (t) => {
  const { struggle } = open(t);
  const channel = new BroadcastChannel("tabs");
  const ignore = () => undefined;
  const follower = new FollowerTab({
    channel,
    emit: ignore,
    fetchFromNext: async () => undefined,
    takeQuality: undefined,
    onLeaderChange: ignore,
    onSilent: ignore,
  });
  t.after(() => follower.close().then(() => channel.close()));
  const posted = t.mock.method(BroadcastChannel.prototype, "postMessage");
  const leaderPage = { [QUALITY]: { watchers: new Set() } };
  const followerPage = document;
  Object.defineProperty(globalThis, "document", { value: leaderPage });
  const heard = new Promise((resolve) => t.after(watchStrain(resolve)));
  Object.defineProperty(globalThis, "document", { value: followerPage });
  struggle();
  assert.ok(posted.mock.calls.some((call) => call.arguments[0] === "busy"));
  assert.equal(await heard, "busy");
});
