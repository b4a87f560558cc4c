import assert from "node:assert/strict";
import { mean, sum } from "#bench/support/results.ts";
import type { Title } from "#test/support/abr/padded-title.ts";
import type { PlayOptions, Seen } from "#test/support/abr/page.ts";
import type { Player } from "#test/support/abr/players.ts";
import { type Holding, openViewing, reached, type Viewing } from "#test/support/abr/viewing.ts";

/** What happens to a viewer beside a peer, and to one without Rivulet. */
export interface Situation {
  /** Both play it from the start. */
  readonly title: Title;
  /** Those that `change` plays. */
  readonly later?: readonly Title[];
  readonly kbit: number;
  readonly firstByteMs?: number;
  readonly held: readonly Holding[];
  readonly options?: PlayOptions;
  /** Runs when the first segment is buffered. */
  readonly begin?: (viewing: Viewing) => unknown;
  /** Runs in both pages when the peer has delivered, however long that takes a busy machine. */
  readonly change?: (viewing: Viewing) => Promise<unknown>;
  /** After the change, so many segments may differ, and the next `compared` count: of the later titles if there are any. */
  readonly settling: number;
  readonly compared: number;
  /** The best rendition that the link carries in the end. A player's brief try of a better one is chance, and counts as this. */
  readonly carriedKbit?: number;
  /** The least offload over all segments, by the CDN's log. */
  readonly offload?: number;
}

export const STEADY: PlayOptions = { bufferSeconds: 20, startSeconds: 6, isRepeatable: true };

/** Asserts that the viewer beside the peer has no more stalls than the other, and at least 0.97 times its bit rate. */
export async function compareWithPlain(folder: string, player: Player, situation: Situation): Promise<void> {
  const { title, later = [], kbit, firstByteMs, held, settling, compared, offload } = situation;
  const { carriedKbit = Number.POSITIVE_INFINITY } = situation;
  const titles = [title, ...later];
  using turn = await turnToStart();
  await using shared = await openViewing({ folder, player, kbit, firstByteMs, held });
  await using plain = await openViewing({ folder, player, kbit, firstByteMs, held: undefined });
  const inBoth = <Value>(run: (viewing: Viewing) => Promise<Value>) => Promise.all([run(shared), run(plain)]);

  await inBoth(async (viewing) => {
    await viewing.play(title, { ...STEADY, ...situation.options });
    await viewing.waitForSegment(title, 1);
    await situation.begin?.(viewing);
  });
  turn.dispose();
  const { peerBytes } = await shared.until(
    (seen) => seen.peerBytes > 0 || reached(seen, title) === title.segments,
  );
  assert.ok(peerBytes > 0, "The peer has delivered nothing.");
  await inBoth(async (viewing) => situation.change?.(viewing));

  const judged = later.length > 0 ? later : [title];
  const changed = await inBoth((viewing) => viewing.seen());
  const first =
    Math.max(...changed.flatMap((seen) => judged.map((one) => reached(seen, one)))) + settling + 1;
  const last = first + compared - 1;
  const end = Math.min(...judged.map(({ segments }) => segments));
  assert.ok(last <= end, `The peer has delivered too late to compare segments ${first} to ${last}.`);
  const [beside, alone] = await inBoth(async (viewing) => {
    const goal = offload && viewing === shared ? end : last;
    const seen = await viewing.until((now) => judged.every((one) => reached(now, one) >= goal));
    await viewing[Symbol.asyncDispose]();
    return seen;
  });

  const comparedOf = (seen: Seen) =>
    seen.segments.filter(
      (one) => judged.some(({ name }) => name === one.title) && one.number >= first && one.number <= last,
    );
  const kbitOf = (seen: Seen) => mean(comparedOf(seen).map(({ kbit }) => Math.min(kbit, carriedKbit)));
  const offloadOf = (segments: Seen["segments"]) =>
    1 -
    sum(segments.map((one) => shared.cdnBytes(one.title, one.number))) /
      sum(segments.map(({ bytes }) => bytes));
  const saved = offloadOf(beside.segments);
  const tell = (seen: Seen) =>
    `${seen.stalls} stalls, ${Math.round(kbitOf(seen))} kbit/s (${titles.map((one) => runs(seen, one)).join("; ")})`;
  const told = `Segments ${first} to ${last}, offload ${saved.toFixed(2)}.\nBeside the peer: ${tell(beside)}\nAlone: ${tell(alone)}`;
  assert.ok(beside.stalls <= alone.stalls, `More stalls. ${told}`);
  assert.ok(kbitOf(beside) >= 0.97 * kbitOf(alone), `A lower bit rate. ${told}`);
  if (held.some((one) => judged.includes(one.title) && (one.last ?? end) >= last))
    assert.ok(offloadOf(comparedOf(beside)) > 0.01, `The peer has delivered none of these. ${told}`);
  if (offload) assert.ok(saved >= offload, `Too little offload. ${told}`);
}

let lastStart: Promise<unknown> = Promise.resolve();

/** A start takes most of a comparison's CPU time, so concurrent ones start in turn. */
async function turnToStart(): Promise<DisposableStack> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const previous = lastStart;
  lastStart = promise;
  await previous;
  const turn = new DisposableStack();
  turn.defer(resolve);
  return turn;
}

/** "150 from 1, 500 from 3" */
function runs(seen: Seen, { name }: Title): string {
  return seen.segments
    .filter(({ title }) => title === name)
    .filter(({ kbit }, at, all) => kbit !== all[at - 1]?.kbit)
    .map(({ kbit, number }) => `${kbit} from ${number}`)
    .join(", ");
}
