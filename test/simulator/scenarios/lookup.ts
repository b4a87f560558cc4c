import { shuffle } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { Crowd } from "../network/crowd.ts";
import type { SimPeer } from "../network/world.ts";
import { percentile } from "../tool/percentile.ts";
import type { Figure, Scenario, ScenarioResult, ScenarioRun } from "../tool/scenario.ts";

/** A lookup counts if both peers stay for this time, and the holder had been there for `NOTED_MS`. */
const TRIAL_MS = 5 * second;
const NOTED_MS = 2 * second;
const LOOKUPS_PER_SECOND = 200;
const ENEMY_SHARE = 1 / 20;

/** One seek, without a second try, and an offer to the holder that it names. */
interface Trial {
  readonly at: number;
  readonly peers: readonly SimPeer[];
  found?: { readonly steps: number; readonly ms: number };
  isAnswered?: boolean;
}

function tryLookup(asker: SimPeer, holder: SimPeer): Trial {
  const trial: Trial = { at: asker.now(), peers: [asker, holder] };
  asker.node.lookup.seek(holder.keys, {
    onEnd: () => undefined,
    onFound(holders, steps) {
      const named = holders.find(({ nodeId }) => nodeId === holder.nodeId);
      if (!named || trial.found) return;
      trial.found = { steps, ms: asker.now() - trial.at };
      asker.offer(named, (isAnswered) => {
        trial.isAnswered ??= isAnswered;
      });
    },
  });
  return trial;
}

function summary(all: readonly Trial[]) {
  const trials = all.filter(({ at, peers }) => peers.every(({ leftAt }) => leftAt > at + TRIAL_MS));
  const found = trials.flatMap(({ found }) => found ?? []);
  return {
    count: trials.length,
    found: found.length / trials.length,
    answered: trials.filter(({ isAnswered }) => isAnswered).length / trials.length,
    steps: (share: number) =>
      percentile(
        found.map(({ steps }) => steps),
        share,
      ),
    ms: found.map(({ ms }) => ms),
  };
}

/** One world meets, in this order: the usual churn, a third vanishing, enemies, and the end of all super peers. */
export function lookupWorld({ seed, peers, progress }: ScenarioRun): ScenarioResult {
  const startedAt = performance.now();
  const crowd = new Crowd(seed, peers, (share) => progress(share / 10, "pages come"));
  const { world } = crowd;
  const load: number[] = [];
  let mostLinks = 0;
  const sentBytes = () => crowd.metered.reduce((sum, page) => sum + page.sentBytes, 0);

  /** Lets seconds pass; with `holder`, random pages look up what it gives meanwhile. */
  const pass = (seconds: number, doing: string, holder?: (present: SimPeer[]) => SimPeer): Trial[] => {
    const trials: Trial[] = [];
    const perSecond = Math.min(LOOKUPS_PER_SECOND, Math.ceil(peers / 5));
    for (let passed = 0; passed < seconds; passed++) {
      progress(0.1 + (0.9 * load.length) / 185, doing);
      const before = sentBytes();
      const present = crowd.present.filter(({ cameAt }) => cameAt <= world.queue.now - NOTED_MS);
      for (const { node } of present) mostLinks = Math.max(mostLinks, node.connections.all.size);
      for (let count = 0; count < perSecond; count++) {
        const [asker, other] = [world.pick(present), holder?.(present)];
        if (asker && other && other !== asker && !asker.hasLeft) trials.push(tryLookup(asker, other));
        world.run(second / perSecond);
      }
      load.push((sentBytes() - before) / Math.max(1, crowd.metered.filter(({ hasLeft }) => !hasLeft).length));
    }
    return trials;
  };
  const anybody = (present: SimPeer[]) => world.pick(present);

  pass(40, "they come and go");
  const usual = pass(20, "lookups", anybody);
  pass(5, "lookups");
  const pages = world.pages.length;
  const outside = world.pages.filter(
    (page) => page.cameAt <= page.now() - NOTED_MS && !page.node.isConnected,
  ).length;
  const upkeep = percentile(load.slice(20, 40), 0.5);
  const visitMs = crowd.metered.reduce(
    (sum, page) => sum + Math.min(page.leftAt, page.now()) - page.cameAt,
    0,
  );
  const connections = crowd.metered.reduce((sum, page) => sum + page.connectionsMade, 0);

  for (const page of shuffle(world.pages, world.random).slice(0, pages / 3)) page.vanish();
  const atOnce = pass(5, "a third has vanished", anybody);
  pass(15, "a third has vanished");
  const mended = pass(10, "a third has vanished", anybody);

  const target = world.add();
  const keys = world.newKeys();
  crowd.besiege(keys, { count: Math.round(peers * ENEMY_SHARE), keysTaken: 1 });
  pass(25, "enemies gather");
  target.hold(keys);
  pass(2, "enemies gather");
  const besieged = pass(10, "enemies around a key", () => target);
  pass(5, "enemies around a key");
  for (const enemy of crowd.enemies) enemy.leave();

  pass(8, "the enemies have left");
  for (const superPeer of world.superPeers) superPeer.vanish();
  pass(25, "no super peer");
  const alone = pass(10, "no super peer", anybody);
  pass(5, "no super peer");

  const phases = [
    ["", usual, "as pages come and go"],
    ["AtOnce", atOnce, "in the 5 s after a third vanished"],
    ["Again", mended, "20 to 30 s after that"],
    ["Besieged", besieged, `with ${crowd.enemies.size} enemies around one key`],
    ["Alone", alone, "25 to 35 s after all super peers vanished"],
  ] as const;
  const figures = phases.flatMap(([name, trials, when]): Figure[] => {
    const { found, answered, count, steps } = summary(trials);
    return [
      {
        name: `found${name}`,
        value: found,
        ...(name !== "AtOnce" && { goal: "≥ 0.99" }),
        meaning: `of ${count} lookups ${when}`,
      },
      {
        name: `steps${name}`,
        value: steps(0.5),
        goal: "≤ 10",
        meaning: `  their median; 19 of 20 took at most ${steps(0.95)}`,
      },
      { name: `answered${name}`, value: answered, meaning: "  the holder also answered a first offer" },
    ];
  });
  return {
    boundMs: 0,
    figures: [
      ...figures,
      {
        name: "pages",
        value: pages,
        meaning: `at once, of ${crowd.visits} visits; ${world.superPeers.length} super peers`,
      },
      { name: "outside", value: outside, meaning: "of them had no link, and took no part in lookups" },
      { name: "mostLinks", value: mostLinks, goal: "≤ 12", meaning: "of one page" },
      { name: "upkeepBytesPerSecond", value: upkeep, meaning: "frames that a page sends, on average" },
      {
        name: "connectionsPerMinute",
        value: (connections * minute) / visitMs,
        meaning: "that a page begins or takes",
      },
    ],
    completions: phases.map(([name, trials]) => ({ name: `found${name}`, values: summary(trials).ms })),
    load: [{ name: "one page", values: load }],
    loadEveryMs: second,
    steps: world.queue.happened,
    stepMs: performance.now() - startedAt,
  };
}

export const lookup: Scenario = {
  name: "lookup",
  about: "pages that come and go find the one holder of a content, without a server",
  peers: 10_000,
  run: lookupWorld,
};
