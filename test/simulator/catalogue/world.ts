import { MIB } from "#sdk/base/bytes.ts";
import { type Random, seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { DEFAULT_QUOTA_BYTES } from "#sdk/platform/store/limits.ts";
import type { EventSettings } from "../audience/event-world.ts";
import type { Span } from "../audience/measure.ts";
import { changingVisits, draw, drawViewingMs, type Visit } from "../audience/viewers.ts";
import { PROGRAMME_MS } from "../audience/worlds.ts";
import { HD_KBIT, ladderOf, Recording } from "../video/playlist.ts";
import { Title } from "./title.ts";

/* Who watches which title of a VOD site. ../README.md gives the source of each number. */

export const TITLES = 200;
const ZIPF_EXPONENT = 0.8;
const RETURNING_PERCENT = 70;
const MEAN_EARLIER_VIEWINGS = 8;
/** For those who are watching when the simulation begins to connect. A failing dial takes 15 s. */
const WARM_UP_MS = 30 * second;
const MEASURED_MS = 3 * minute;

export interface EarlierViewing {
  readonly title: Title;
  readonly watchedMs: number;
}

export interface TitleVisit extends Visit {
  readonly title: Title;
  /** On the viewer's earlier pages, the oldest first. */
  readonly earlier: readonly EarlierViewing[];
}

export interface CataloguePlan {
  readonly seed: number;
  /** The most popular first. */
  readonly titles: readonly Title[];
  /** Those before the simulation have negative times. */
  readonly visits: readonly TitleVisit[];
  readonly quotaBytes: number;
  /** The option `seedWatched`. */
  readonly seedsWatched: boolean;
  readonly span: Span;
}

/** Each viewer who leaves is replaced by one who draws a title. The option, the quota and the share who return change no visit. */
export function catalogueWorld(
  { seed, viewers }: { readonly seed: number; readonly viewers: number },
  settings: EventSettings = {},
): CataloguePlan {
  const { kbit = HD_KBIT, titleMinutes, seconds, quotaMib, returningPercent = RETURNING_PERCENT } = settings;
  const random = seededRandom(seed);
  const ladder = ladderOf(kbit);
  const programmeMs = titleMinutes ? titleMinutes * minute : PROGRAMME_MS;
  const recording = new Recording(ladder, Math.ceil(programmeMs / ladder.segmentMs));
  const span = { fromMs: WARM_UP_MS, untilMs: WARM_UP_MS + (seconds ? seconds * second : MEASURED_MS) };
  const shares = zipfShares().map((share, rank) => [new Title(rank, recording), share] as const);
  const pastRandom = seededRandom(~seed);
  // The visits begin a title's length earlier, so that it is known whom the first viewers have met.
  const visits = changingVisits(random, {
    viewers,
    topRendition: kbit.length - 1,
    programmeMs,
    joinMs: 0,
    untilMs: programmeMs + span.untilMs,
  }).map((visit) => {
    const title = draw(random, shares);
    const earlier = earlierViewings(pastRandom, shares, programmeMs);
    const returns = 100 * pastRandom.next() < returningPercent;
    return {
      ...visit,
      joinsAt: visit.joinsAt - programmeMs,
      leavesAt: visit.leavesAt - programmeMs,
      title,
      // A title that is watched again comes from the viewer's own store, with peers or without.
      earlier: returns ? earlier.filter((one) => one.title !== title) : [],
    };
  });
  return {
    seed,
    titles: shares.map(([title]) => title),
    visits,
    quotaBytes: quotaMib ? quotaMib * MIB : DEFAULT_QUOTA_BYTES,
    seedsWatched: settings.watched === "on",
    span,
  };
}

/** Their number has a geometric distribution. */
function earlierViewings(
  random: Random,
  shares: readonly (readonly [Title, number])[],
  programmeMs: number,
): EarlierViewing[] {
  const viewings: EarlierViewing[] = [];
  do viewings.push({ title: draw(random, shares), watchedMs: drawViewingMs(random, programmeMs) });
  while (random.next() >= 1 / MEAN_EARLIER_VIEWINGS);
  return viewings;
}

function zipfShares(): number[] {
  const weights = Array.from({ length: TITLES }, (_, at) => (at + 1) ** -ZIPF_EXPONENT);
  const sum = weights.reduce((total, weight) => total + weight);
  return weights.map((weight) => weight / sum);
}
