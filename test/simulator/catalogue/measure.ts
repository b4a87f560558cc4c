import { second } from "#sdk/base/time.ts";
import type { Page } from "./page.ts";
import { CatalogueShow } from "./show.ts";
import type { Title } from "./title.ts";
import type { TitleCause } from "./title-bytes.ts";
import type { CataloguePlan } from "./world.ts";

/** Sums over viewers. Each cause has its origin bytes. `top`: of the most popular title. */
export type Totals = Record<
  | TitleCause
  | "originBytes"
  | "originRequests"
  | "serviceRequests"
  | "signedServiceRequests"
  | "loadedBytes"
  | "loadedSegments"
  | "boundBytes"
  | "topOriginBytes"
  | "topLoadedBytes"
  | "loadedMs"
  | "stalledMs"
  | "steps",
  number
>;

export interface CatalogueResult {
  readonly all: Totals;
  /** What happened in each half of the span. They agree in a steady state. */
  readonly halves: readonly [Totals, Totals];
  /** From joining to the first frame, for each viewer who began in the simulation. */
  readonly startsMs: readonly number[];
  /** In bytes per second, of each viewer who may upload and was there for the whole span. */
  readonly uploads: readonly number[];
  /** The pages that are open at the end. */
  readonly pages: readonly Page[];
}

/** `onProgress` is told the share of the time that is done. */
export function measureCatalogue(
  plan: CataloguePlan,
  onProgress: (share: number) => void = () => {},
): CatalogueResult {
  const show = new CatalogueShow(plan);
  const { world } = show;
  const { fromMs, untilMs } = plan.span;
  const totalsAt = (ms: number): Totals => {
    while (world.queue.now < ms) {
      world.run(Math.min(ms, world.queue.now + second));
      onProgress(world.queue.now / untilMs);
    }
    return totalsOf(show, plan.titles[0] as Title);
  };
  const start = totalsAt(fromMs);
  const uploaded = show.pages
    .filter(({ visit }) => visit.viewer.shares && visit.leavesAt > untilMs)
    .map(({ player: { host } }) => ({ host, before: host.uploadedBytes }));
  const middle = totalsAt((fromMs + untilMs) / 2);
  const end = totalsAt(untilMs);
  return {
    all: difference(end, start),
    halves: [difference(middle, start), difference(end, middle)],
    startsMs: show.pages.flatMap(({ player }) => player.startMs ?? []),
    uploads: uploaded.map(
      ({ host, before }) => ((host.uploadedBytes - before) * second) / (untilMs - fromMs),
    ),
    pages: show.pages.filter(({ player }) => !player.host.hasLeft),
  };
}

export function offloadOf({ originBytes, loadedBytes }: Totals): number {
  return 1 - originBytes / loadedBytes;
}

function totalsOf({ world, pages, bytes, service }: CatalogueShow, top: Title): Totals {
  const sum = (name: "loadedBytes" | "loadedSegments" | "loadedMs" | "stalledMs", some = pages): number =>
    some.reduce((total, { player }) => total + player.totals[name], 0);
  return {
    ...bytes.byCause,
    originBytes: world.origin.bytes,
    originRequests: world.origin.requests,
    serviceRequests: service.plain,
    signedServiceRequests: service.signed,
    boundBytes: bytes.boundBytes,
    topOriginBytes: bytes.byTitle.get(top) ?? 0,
    topLoadedBytes: sum(
      "loadedBytes",
      pages.filter(({ visit }) => visit.title === top),
    ),
    loadedBytes: sum("loadedBytes"),
    loadedSegments: sum("loadedSegments"),
    loadedMs: sum("loadedMs"),
    stalledMs: sum("stalledMs"),
    steps: world.stopwatch.steps,
  };
}

function difference(later: Totals, earlier: Totals): Totals {
  const result = { ...later };
  for (const name of Object.keys(later) as (keyof Totals)[]) result[name] -= earlier[name];
  return result;
}
