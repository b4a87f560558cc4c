import { describe, test } from "node:test";
import { type Title, writeTitles } from "#test/support/abr/padded-title.ts";
import { PLAYER_IDS, PLAYERS } from "#test/support/abr/players.ts";
import { compareWithPlain, type Situation, STEADY } from "./support/abr-comparison.ts";

// Each link is far from the rates at which a player switches, so that a busy machine changes no choice.
const [LOW, MIDDLE, HIGH] = [60, 250, 625];
const FAST = 5 * HIGH;

const usual: Title = { name: "usual", kbits: [LOW, MIDDLE, HIGH], segments: 24 };
const variable: Title = { ...usual, name: "variable", weights: [1, 0.3, 2.1, 0.6] };
const long: Title = { ...usual, name: "long", segments: 36 };
/** A page meets its peer while it plays this. */
const intro: Title = { name: "intro", kbits: [100], segments: 24 };
const channels = ["a", "b", "c", "d"].map((name): Title => ({ name, kbits: [LOW, 180, 1250], segments: 30 }));
const unused: Title = { name: "unused", kbits: [100, 300], unusedKbit: 8000, segments: 60 };

const LAST_BEFORE_DROP = 14;

/** The longest come first. */
const SITUATIONS: Readonly<Record<string, Situation>> = {
  "a drop in bandwidth": {
    title: long,
    kbit: FAST,
    held: [{ title: long, kbit: HIGH, last: LAST_BEFORE_DROP }],
    // After the drop, the buffer lasts for one segment at HIGH, and not for two.
    options: { bufferSeconds: 26 },
    begin: (viewing) => viewing.dropAt(LAST_BEFORE_DROP + 1, HIGH / 4),
    change: (viewing) => viewing.waitForSegment(long, LAST_BEFORE_DROP),
    carriedKbit: LOW,
    settling: 3,
    compared: 2,
  },
  '"Auto" after a manual choice': {
    title: usual,
    kbit: FAST,
    held: [MIDDLE, HIGH].map((kbit) => ({ title: usual, kbit })),
    begin: (viewing) => viewing.choose(MIDDLE),
    change: (viewing) => viewing.waitForSegment(usual, 5).then(() => viewing.choose(undefined)),
    settling: 3,
    compared: 2,
  },
  "a slow first byte": {
    title: intro,
    later: [usual],
    kbit: 2 * FAST,
    firstByteMs: 800,
    held: [
      { title: intro, kbit: 100 },
      { title: usual, kbit: HIGH },
    ],
    async change(viewing) {
      await viewing.destroy();
      await viewing.play(usual, STEADY);
    },
    settling: 9,
    compared: 2,
  },
  "several players on a page": {
    title: intro,
    later: channels,
    // It carries one channel at 1,250 kbit/s, and all four at 180.
    kbit: 3000,
    held: [{ title: intro, kbit: 100 }],
    // No buffer gets full: a player that stops loading would leave the others more than their share.
    change: (viewing) =>
      Promise.all(channels.map((one) => viewing.play(one, { ...STEADY, bufferSeconds: 120 }))),
    carriedKbit: 180,
    settling: 7,
    compared: 4,
  },
  "a variable bit rate": {
    title: variable,
    kbit: FAST,
    held: [{ title: variable, kbit: HIGH }],
    settling: 1,
    compared: 4,
  },
  "twice the speed": {
    title: long,
    kbit: 2 * FAST,
    held: [{ title: long, kbit: HIGH }],
    options: { playbackRate: 2, bufferSeconds: 28, startSeconds: 10 },
    settling: 2,
    compared: 5,
  },
  "a rendition that it never chooses, where it saves 80 %": {
    title: unused,
    kbit: 5 * 300,
    held: [{ title: unused, kbit: 300 }],
    // Until the peer delivers, the CDN sends no more than playback needs.
    options: { bufferSeconds: 12 },
    change: (viewing) => viewing.setBuffer(240),
    settling: 1,
    compared: 10,
    offload: 0.8,
  },
};

describe("beside a peer, a player stalls no more than alone, and keeps its bit rate", {
  concurrency: 6,
}, () => {
  const folder = writeTitles([usual, variable, long, intro, ...channels, unused]);
  for (const [name, situation] of Object.entries(SITUATIONS))
    for (const player of PLAYER_IDS)
      test(`${PLAYERS[player].name} with ${name}`, () => compareWithPlain(folder, player, situation));
});
