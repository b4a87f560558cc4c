import { second } from "#sdk/base/time.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import type { Consumer } from "../consumer.ts";
import { seeder, visitor } from "../scenarios.ts";
import { simContent } from "../sim-content.ts";
import { fluidBoundMs } from "../tool/fluid-bound.ts";
import { observedRun } from "../tool/observed-run.ts";
import type { ScenarioRun } from "../tool/scenario.ts";
import { dataCentre, dataCentreLink, dataCentreWorld, NO_DEADLINE } from "./data-centre.ts";

/** Everybody comes within this share of the bound. */
const JOIN_WITHIN = 0.01;
/** Anything that takes longer than this many bounds counts as not finished. */
const TIMEOUT_BOUNDS = 20;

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

/** One seeder and many hosts with equal links in one data centre, which all want one large resource simultaneously. */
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
  const link = dataCentreLink(bytesPerSecond);
  const engine: Partial<EngineOptions> = {
    ...dataCentre({ bytesPerSecond, pieceBytes }),
    windowBytes: bytes,
    ...world.engine,
  };
  const boundMs = fluidBoundMs({
    bytes,
    sourceBytesPerSecond: bytesPerSecond,
    peers: Array.from({ length: peers }, () => link),
  });
  const net = dataCentreWorld(seed, pieceBytes);
  const content = { ...simContent(1, [bytes], pieceBytes), origin: false };
  const source = seeder(net, content, { engine, link });
  net.run(1 * second);
  const consumers: Consumer[] = [];
  for (let i = 0; i < peers; i++) {
    net.queue.after(net.random.next() * JOIN_WITHIN * boundMs, () => {
      consumers.push(visitor(net, content, { engine, link, deadline: NO_DEADLINE }).consumer);
    });
  }
  const seen = observedRun(net, {
    untilMs: 1 * second + TIMEOUT_BOUNDS * boundMs,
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
