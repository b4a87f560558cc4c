// Stalls and bit rate of four players when the bandwidth falls to a sixteenth, without Rivulet and beside a peer.
import { rmSync } from "node:fs";
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { SEGMENT_SECONDS, type Title, writeTitles } from "../test/support/abr/padded-title.ts";
import { PLAYER_IDS, PLAYERS, type Player } from "../test/support/abr/players.ts";
import { type Holding, openViewing } from "../test/support/abr/viewing.ts";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { mean, printTable, range, rounded, sum } from "./support/results.ts";

const TITLE: Title = { name: "title", kbits: [150, 500, 1250], segments: 30 };
const [FAST_KBIT, SLOW_KBIT] = [4000, 250];
/** Seconds from the first segment to the drop. They cover the 8 s between two decisions of Shaka Player. */
const MOMENTS = [12, 13, 14, 15, 16, 17, 18, 19];
const SLOW_SECONDS = 50;
/** Viewers who play concurrently. Their starts are spread over one viewing, so that they do not compete for the CPU. */
const LANES = 20;
const APART_MS = 3500;

/** What the peer has. */
const VARIANTS = {
  plain: undefined,
  behind: TITLE.kbits.map((kbit) => ({ title: TITLE, kbit, last: 1 })),
  holder: TITLE.kbits.map((kbit) => ({ title: TITLE, kbit })),
} satisfies Record<string, readonly Holding[] | undefined>;

interface Row {
  readonly player: Player;
  readonly variant: keyof typeof VARIANTS;
  readonly measured: Measured[];
}

/** After the drop. */
interface Measured {
  readonly stalledS: number;
  readonly kbit: number;
  /** At the drop. */
  readonly hadPeer: boolean;
}

async function watch(folder: string, { player, variant }: Row, moment: number): Promise<Measured> {
  await using viewing = await openViewing({ folder, player, kbit: FAST_KBIT, held: VARIANTS[variant] });
  await viewing.play(TITLE);
  await viewing.waitForSegment(TITLE, 1);
  await pause(1000 * moment);
  viewing.link.kbit = SLOW_KBIT;
  const before = await viewing.seen();
  await pause(1000 * SLOW_SECONDS);
  const after = await viewing.seen();
  const numberAt = (seconds: number) => Math.ceil(seconds / SEGMENT_SECONDS);
  const played = after.segments.filter(
    ({ number }) => number >= numberAt(before.position) && number <= numberAt(after.position),
  );
  return {
    stalledS: (after.stalledMs - before.stalledMs) / 1000,
    kbit: mean(played.map(({ kbit }) => kbit)),
    hadPeer: before.peers > 0,
  };
}

const { runs, players } = readArguments(() => {
  const { values } = parseArgs({ options: { runs: { type: "string" }, only: { type: "string" } } });
  return { runs: positiveInteger(values.runs ?? "1"), players: someOf(values.only, PLAYER_IDS) };
}, `npm run bench -- abr [--runs N] [--only ${PLAYER_IDS}]`);

const variants = Object.keys(VARIANTS) as Row["variant"][];
const rows = players.flatMap((player) => variants.map((variant): Row => ({ player, variant, measured: [] })));
const moments = Array.from({ length: runs }, () => MOMENTS).flat();
const queue = moments.flatMap((moment) => rows.map((row) => ({ row, moment }))).values();
const folder = writeTitles([TITLE]);
try {
  const lane = async (_: unknown, at: number): Promise<void> => {
    await pause(APART_MS * at);
    for (const { row, moment } of queue) row.measured.push(await watch(folder, row, moment));
  };
  await Promise.all(Array.from({ length: LANES }, lane));
} finally {
  rmSync(folder, { recursive: true });
}

const results = rows.map(({ player, variant, measured }) => {
  const stalled = measured.map(({ stalledS }) => stalledS);
  const figures = {
    stalledS: rounded(mean(stalled)),
    stalledSRange: range(stalled),
    kbit: Math.round(mean(measured.map(({ kbit }) => kbit))),
    withPeer: sum(measured.map(({ hadPeer }) => Number(hadPeer))),
  };
  return { player, variant, figures };
});
printTable(
  ["Player", "stalled, s", "kbit/s", "with a peer"],
  results.map(({ player, variant, figures: { stalledS, stalledSRange, kbit, withPeer } }) => [
    `${PLAYERS[player].name}, ${variant}`,
    `${stalledS.toFixed(1)} (${stalledSRange.map((one) => one.toFixed(1)).join("–")})`,
    kbit,
    `${withPeer} of ${moments.length}`,
  ]),
);
const byName = results.map(({ player, variant, figures }) => [`${player}.${variant}`, figures]);
console.log(JSON.stringify({ bench: "abr", runs, ...Object.fromEntries(byName) }));
