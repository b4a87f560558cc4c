import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Browser, Page } from "puppeteer-core";
import type { MemberId, Room, RoomOptions } from "#sdk/room/api.ts";
import { FAKE_DEVICES, IN_PARALLEL, launchChromium, WITHOUT_GPU } from "../../../support/chromium.ts";
import { openRoomStage, type RoomPage, type RoomStage } from "../../../support/pages/room-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";
import type { CallPage } from "./call-page.ts";

declare const here: CallPage;
declare const room: Room;

export type Look = Awaited<ReturnType<CallPage["look"]>>;

export interface Caller extends RoomPage {
  readonly id: MemberId;
  readonly run: Page["evaluate"];
}

export interface CallStage {
  readonly rooms: RoomStage;
  /** A room for one test. Each call of the result adds a member, who is not in the call yet. */
  room(
    test: TestContext,
  ): (options?: Partial<RoomOptions> & { browser?: Browser | undefined }) => Promise<Caller>;
  close(): Promise<void>;
}

/** Fake cameras draw 20 frames a second by default, however few a page asks for. */
export const CHEAP_DEVICES = [
  ...FAKE_DEVICES,
  ...WITHOUT_GPU,
  "--use-fake-device-for-media-stream=device-count=3,fps=5",
];

export async function openCallStage(): Promise<CallStage> {
  const rooms = await openRoomStage([join(import.meta.dirname, "call-page.ts")]);
  const chromium = await launchChromium({ args: [...IN_PARALLEL, ...CHEAP_DEVICES], networkEnabled: false });
  return {
    rooms,
    room(test) {
      let link: string | undefined;
      return async ({ browser = chromium.browser, ...options } = {}) => {
        const page = await rooms.open({ context: browser.defaultBrowserContext() });
        test.after(() => page.close());
        const joined = await page.join(link, options);
        link = joined.link;
        return { ...page, id: joined.id, run: page.page.evaluate.bind(page.page) };
      };
    },
    async close() {
      await chromium.close();
      await rooms.close();
    },
  };
}

/** Lets the two join new rooms until the first is, or is not, the polite one: that with the lower id. */
export async function ordered(given: [Caller, Caller], isFirstPolite: boolean): Promise<[Caller, Caller]> {
  let pair = given;
  while (pair[0].id < pair[1].id !== isFirstPolite) {
    for (const each of pair) await each.sees(1);
    for (const each of pair) await each.run(() => room.leave());
    const { id, link } = await pair[0].join();
    pair = [
      { ...pair[0], id },
      { ...pair[1], id: (await pair[1].join(link)).id },
    ];
  }
  return pair;
}

export function look(viewer: Caller, sender: Caller, label = "camera"): Promise<Look> {
  return viewer.run((from, label) => here.look(from, label), sender.id, label);
}

export function shows(
  viewer: Caller,
  sender: Caller,
  until: (seen: Look) => boolean,
  label?: string,
): Promise<Look> {
  return waitFor(() => look(viewer, sender, label), { until, seconds: 60, otherwise: `Not ${until}` });
}

/** Waits until new pictures have come several times, and are played. */
export async function flows(viewer: Caller, sender: Caller, label?: string): Promise<void> {
  let last = await look(viewer, sender, label);
  for (let times = 0; times < 3; times++) {
    const isNew = (seen: Look): boolean =>
      seen.isPlaying && seen.height > 0 && seen.frames > 0 && seen.picture !== last.picture;
    last = await shows(viewer, sender, isNew, label);
  }
}

/** Turns the sender's microphone on, and waits until its sound is played. */
export async function hears(viewer: Caller, sender: Caller): Promise<void> {
  await sender.run(() => here.speak());
  await shows(viewer, sender, ({ isPlaying, audioBytes }) => isPlaying && audioBytes > 0);
}

export async function flowBothWays(one: Caller, other: Caller): Promise<void> {
  await Promise.all([flows(one, other), flows(other, one)]);
}

/** Both join the call and send a camera, at the same time. */
export async function talk(one: Caller, other: Caller): Promise<void> {
  for (const each of [one, other]) await each.run(() => here.join());
  await Promise.all([one, other].map((each) => each.run(() => here.send())));
  await flowBothWays(one, other);
}

/** Tells one of the two that its network is back, and waits for the reply to its offer and for new pictures. */
export async function restartsAlone(one: Caller, pair: readonly [Caller, Caller]): Promise<void> {
  const before = await one.run(() => {
    dispatchEvent(new Event("online"));
    return here.descriptions;
  });
  await waitFor(() => one.run(() => here.descriptions), { until: (count) => count > before });
  await flowBothWays(...pair);
  await assertNoProblems(...pair);
}

export async function lastEvent(caller: Caller, event: string): Promise<void> {
  await waitFor(() => caller.run(() => here.events), { until: (events) => events.at(-1) === event });
}

export function connectionStates(caller: Caller): Promise<string[]> {
  return caller.run(() => here.connections.map(({ signalingState }) => signalingState));
}

export async function assertNoProblems(...callers: Caller[]): Promise<void> {
  for (const caller of callers) {
    assert.deepEqual(await caller.run(() => here.problems), []);
    assert.deepEqual(
      caller.console.filter((line) => /Error|rivulet/.test(line)),
      [],
    );
  }
}
