import { second } from "#sdk/base/time.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import type { Consumer } from "../consumer.ts";
import { seeder, visitor } from "../scenarios.ts";
import { simContent } from "../sim-content.ts";
import { fluidBoundMs } from "../tool/fluid-bound.ts";
import { observedRun } from "../tool/observed-run.ts";
import type { ScenarioRun } from "../tool/scenario.ts";
import { dataCentre, dataCentreLine, dataCentreWorld, NO_HURRY } from "./data-centre.ts";

/** Everybody comes within this share of the bound. */
const JOIN_WITHIN = 0.01;
/** Anything that takes longer than this many bounds counts as not finished. */
const BOUNDS_AT_MOST = 20;

export interface OneSeederResult {
  readonly boundMs: number;
  /** How long each took from when it came, ms; those who did not finish are missing. */
  readonly tookMs: readonly number[];
  readonly unfinished: number;
  /** How often the content left the seeder. */
  readonly seederCopies: number;
  readonly load: readonly number[];
  readonly loadEveryMs: number;
  readonly steps: number;
  readonly stepMs: number;
  readonly events: number;
}

/** One seeder and many hosts with the same line in one data centre, who all want one large resource at once. */
export function oneSeeder(
  { seed, peers, progress }: ScenarioRun,
  world: {
    readonly pieces: number;
    readonly pieceBytes: number;
    readonly bytesPerSecond: number;
    readonly engine?: Partial<EngineOptions>;
  },
): OneSeederResult {
  const { pieces, pieceBytes, bytesPerSecond } = world;
  const bytes = pieces * pieceBytes;
  const line = dataCentreLine(bytesPerSecond);
  const engine: Partial<EngineOptions> = {
    ...dataCentre({ bytesPerSecond, pieceBytes }),
    windowBytes: bytes,
    ...world.engine,
  };
  const boundMs = fluidBoundMs({
    bytes,
    sourceBytesPerSecond: bytesPerSecond,
    peers: Array.from({ length: peers }, () => line),
  });
  const net = dataCentreWorld(seed, pieceBytes);
  const content = { ...simContent(1, [bytes], pieceBytes), origin: false };
  const source = seeder(net, content, { engine, line });
  net.run(1 * second);
  const consumers: Consumer[] = [];
  for (let i = 0; i < peers; i++) {
    net.queue.after(net.random.next() * JOIN_WITHIN * boundMs, () => {
      consumers.push(visitor(net, content, { engine, line, deadline: NO_HURRY }).consumer);
    });
  }
  const seen = observedRun(net, {
    untilMs: 1 * second + BOUNDS_AT_MOST * boundMs,
    everyMs: boundMs / 100,
    sentBytes: () => source.uploadedBytes,
    share: () => net.usefulBytes / (bytes * peers),
    progress: (share) => progress(share, `${(net.queue.now / second).toFixed(1)} s`),
    more: () => consumers.length < peers,
  });
  const tookMs = consumers.filter(({ doneAt }) => doneAt !== undefined).map((one) => one.tookMs);
  return {
    boundMs,
    tookMs,
    unfinished: peers - tookMs.length,
    seederCopies: source.uploadedBytes / bytes,
    load: seen.load,
    loadEveryMs: seen.everyMs,
    steps: net.stopwatch.steps,
    stepMs: net.stopwatch.stepMs,
    events: net.queue.happened,
  };
}
