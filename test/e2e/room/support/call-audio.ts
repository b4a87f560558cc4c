import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { waitFor } from "../../../support/wait-for.ts";
import type { CallPage } from "./call-page.ts";
import { type Caller, connectionStates, look, restartsAlone, shows, talk } from "./call-stage.ts";

declare const here: CallPage;

export const MUSIC = { label: "music", stereo: true };
/** Opus packets hold 20 ms. Counting them leaves the clock of a busy machine out. */
const PACKETS_PER_SECOND = 50;

export function hearsTones(viewer: Caller, sender: Caller, as: "stereo" | "mono"): Promise<number[]> {
  const fits = (decibels: number): boolean => (as === "stereo" ? decibels > 30 : Math.abs(decibels) < 3);
  return waitFor(() => viewer.run((from) => here.separation(from, "music"), sender.id), {
    until: (channels) => channels.length === 2 && channels.every(fits),
    otherwise: `Not ${as}`,
  });
}

/** Waits for a run of packets whose payload is within 15 % of the bitrate. */
function getsKilobits(viewer: Caller, sender: Caller, expected: number): Promise<number> {
  const measure = async (): Promise<number> => {
    const start = await look(viewer, sender, "music");
    const end = await shows(viewer, sender, (seen) => seen.audioPackets >= start.audioPackets + 25, "music");
    const bytes = (end.audioBytes - start.audioBytes) / (end.audioPackets - start.audioPackets);
    return Math.round((8 * bytes * PACKETS_PER_SECOND) / 1000);
  };
  return waitFor(measure, {
    until: (kilobits) => Math.abs(kilobits / expected - 1) < 0.15,
    seconds: 2,
    otherwise: `Not ${expected} kbit/s`,
  });
}

export async function expectAudio(
  t: TestContext,
  [viewer, sender]: readonly [Caller, Caller],
  expected: readonly ["stereo" | "mono", number],
): Promise<void> {
  const decibels = await hearsTones(viewer, sender, expected[0]);
  t.diagnostic(
    `${expected.join(" ")}: ${decibels} dB apart, ${await getsKilobits(viewer, sender, expected[1])} kbit/s`,
  );
}

/** Each member sends music, which stays stereo when either restarts ICE. */
export async function staysStereo(
  t: TestContext,
  pair: readonly [Caller, Caller],
  when: "from the start" | "during a video call",
): Promise<void> {
  if (when === "from the start") for (const each of pair) await each.run(() => here.join());
  else await talk(...pair);
  const directions = [pair, [pair[1], pair[0]]] as const;
  for (const direction of directions) {
    await direction[1].run((options) => here.sendTones(options), { ...MUSIC, audioBitsPerSecond: 192_000 });
    await expectAudio(t, direction, ["stereo", 192]);
  }
  if (when === "from the start") for (const each of pair) await each.run(() => here.send());
  for (const each of pair) await restartsAlone(each, pair);
  for (const direction of directions) await expectAudio(t, direction, ["stereo", 192]);
  for (const each of pair) assert.deepEqual(await connectionStates(each), ["stable"]);
}
