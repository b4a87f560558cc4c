import { shuffle } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { Crowd } from "../network/crowd.ts";
import type { SimPeer } from "../network/world.ts";
import { percentile } from "../tool/percentile.ts";
import type { Metric, Scenario, ScenarioResult, ScenarioRun } from "../tool/scenario.ts";

/** A lookup counts if both peers stay for this time, and the holder had been there for `ANNOUNCED_MS`. */
const ATTEMPT_MS = 5 * second;
const ANNOUNCED_MS = 2 * second;
const LOOKUPS_PER_SECOND = 200;
const ATTACKER_SHARE = 1 / 20;

/** One lookup without a retry, and an offer to the holder that it finds. */
interface Attempt {
  readonly at: number;
  readonly peers: readonly SimPeer[];
  found?: { readonly steps: number; readonly ms: number };
  isAnswered?: boolean;
}

function tryLookup(requester: SimPeer, holder: SimPeer): Attempt {
  const attempt: Attempt = { at: requester.now(), peers: [requester, holder] };
  requester.node.lookup.seek(holder.keys, {
    onEnd: () => undefined,
    onFound(holders, steps) {
      const named = holders.find(({ nodeId }) => nodeId === holder.nodeId);
      if (!named || attempt.found) return;
      attempt.found = { steps, ms: requester.now() - attempt.at };
      requester.offer(named, (isAnswered) => {
        attempt.isAnswered ??= isAnswered;
      });
    },
  });
  return attempt;
}

function summary(all: readonly Attempt[]) {
  const attempts = all.filter(({ at, peers }) => peers.every(({ leftAt }) => leftAt > at + ATTEMPT_MS));
  const found = attempts.flatMap(({ found }) => found ?? []);
  return {
    count: attempts.length,
    found: found.length / attempts.length,
    answered: attempts.filter(({ isAnswered }) => isAnswered).length / attempts.length,
    steps: (share: number) =>
      percentile(
        found.map(({ steps }) => steps),
        share,
      ),
    ms: found.map(({ ms }) => ms),
  };
}

/** The phases, in order: normal churn, a third of the nodes failing, an eclipse attack, and all super peers failing. */
export function lookupWorld({ seed, peers, progress }: ScenarioRun): ScenarioResult {
  const startedAt = performance.now();
  const crowd = new Crowd(seed, peers, (share) => progress(share / 10, "pages join"));
  const { world } = crowd;
  const load: number[] = [];
  let maxConnections = 0;
  const sentBytes = () => crowd.metered.reduce((sum, page) => sum + page.sentBytes, 0);

  /** Lets seconds pass; with `holder`, random pages look up what it gives meanwhile. */
  const pass = (seconds: number, doing: string, holder?: (present: SimPeer[]) => SimPeer): Attempt[] => {
    const attempts: Attempt[] = [];
    const perSecond = Math.min(LOOKUPS_PER_SECOND, Math.ceil(peers / 5));
    for (let passed = 0; passed < seconds; passed++) {
      progress(0.1 + (0.9 * load.length) / 185, doing);
      const before = sentBytes();
      const present = crowd.present.filter(({ joinedAt }) => joinedAt <= world.queue.now - ANNOUNCED_MS);
      for (const { node } of present) maxConnections = Math.max(maxConnections, node.connections.all.size);
      for (let count = 0; count < perSecond; count++) {
        const [requester, other] = [world.pick(present), holder?.(present)];
        if (requester && other && other !== requester && !requester.hasLeft)
          attempts.push(tryLookup(requester, other));
        world.run(second / perSecond);
      }
      load.push((sentBytes() - before) / Math.max(1, crowd.metered.filter(({ hasLeft }) => !hasLeft).length));
    }
    return attempts;
  };
  const anybody = (present: SimPeer[]) => world.pick(present);

  pass(40, "churn");
  const usual = pass(20, "lookups", anybody);
  pass(5, "lookups");
  const pages = world.pages.length;
  const outside = world.pages.filter(
    (page) => page.joinedAt <= page.now() - ANNOUNCED_MS && !page.node.isConnected,
  ).length;
  const upkeep = percentile(load.slice(20, 40), 0.5);
  const visitMs = crowd.metered.reduce(
    (sum, page) => sum + Math.min(page.leftAt, page.now()) - page.joinedAt,
    0,
  );
  const connections = crowd.metered.reduce((sum, page) => sum + page.connectionsMade, 0);

  for (const page of shuffle(world.pages, world.random).slice(0, pages / 3)) page.vanish();
  const afterFailure = pass(5, "a third has vanished", anybody);
  pass(15, "a third has vanished");
  const recovered = pass(10, "a third has vanished", anybody);

  const target = world.add();
  const keys = world.newKeys();
  crowd.eclipse(keys, { count: Math.round(peers * ATTACKER_SHARE), keysTaken: 1 });
  pass(25, "attackers join");
  target.hold(keys);
  pass(2, "attackers join");
  const underAttack = pass(10, "attackers around a key", () => target);
  pass(5, "attackers around a key");
  for (const attacker of crowd.attackers) attacker.leave();

  pass(8, "the attackers have left");
  for (const superPeer of world.superPeers) superPeer.vanish();
  pass(25, "no super peer");
  const alone = pass(10, "no super peer", anybody);
  pass(5, "no super peer");

  const phases = [
    ["", usual, "under churn"],
    ["AfterFailure", afterFailure, "in the 5 s after a third vanished"],
    ["Recovered", recovered, "20 to 30 s after that"],
    ["UnderAttack", underAttack, `with ${crowd.attackers.size} attackers around one key`],
    ["WithoutSuperPeers", alone, "25 to 35 s after all super peers vanished"],
  ] as const;
  const metrics = phases.flatMap(([name, attempts, when]): Metric[] => {
    const { found, answered, count, steps } = summary(attempts);
    return [
      {
        name: `found${name}`,
        value: found,
        ...(name !== "AfterFailure" && { goal: "≥ 0.99" }),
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
    metrics: [
      ...metrics,
      {
        name: "pages",
        value: pages,
        meaning: `concurrent, of ${crowd.visits} visits; ${world.superPeers.length} super peers`,
      },
      { name: "outside", value: outside, meaning: "of them had no connection, and took no part in lookups" },
      { name: "maxConnections", value: maxConnections, goal: "≤ 12", meaning: "of one page" },
      { name: "upkeepBytesPerSecond", value: upkeep, meaning: "frames that a page sends, on average" },
      {
        name: "connectionsPerMinute",
        value: (connections * minute) / visitMs,
        meaning: "that a page opens or accepts",
      },
    ],
    completions: phases.map(([name, attempts]) => ({ name: `found${name}`, values: summary(attempts).ms })),
    load: [{ name: "one page", values: load }],
    loadEveryMs: second,
    steps: world.queue.happened,
    stepMs: performance.now() - startedAt,
  };
}

export const lookup: Scenario = {
  name: "lookup",
  about: "pages under churn find the one holder of a content, without a server",
  peers: 10_000,
  run: lookupWorld,
};
