import { second } from "#sdk/base/time.ts";
import { SEARCH_BUDGET } from "#sdk/overlay/search.ts";
import { SimNetwork } from "../network/world.ts";
import { percentile } from "../tool/percentile.ts";
import type { Scenario, ScenarioResult, ScenarioRun } from "../tool/scenario.ts";

const SEARCHES = 200;
const LIMIT = 20;
/** One page in so many has a file with the word. */
const WORDS = { common: 1, usual: 20, rare: 100, lone: Number.POSITIVE_INFINITY };

/** Pages that stay search for words that many, some, few or one of them have. */
export function searchWorld({ seed, peers, progress }: ScenarioRun): ScenarioResult {
  const startedAt = performance.now();
  const world = new SimNetwork({
    seed,
    superPeers: Math.ceil(peers / 200),
    blockedShare: 0.1,
    meterEvery: 50,
  });
  progress(0, "pages join");
  const pages = world.gather(peers, (index) => ({
    files: Object.entries(WORDS).flatMap(([word, every]) =>
      index % every === 0 ? `${word}-${index}.jpg` : [],
    ),
  }));
  const queriedBy = new Map<number, string[]>();
  for (const peer of world.peers.values())
    peer.intercept = ({ type, request }) => {
      if (type === "query") queriedBy.set(request, [...(queriedBy.get(request) ?? []), peer.nodeId]);
    };
  const results = Object.entries(WORDS).map(([word, every], index) => {
    progress((4 + index) / 8, "they search");
    const [counts, values]: [number[], number[]] = [[], []];
    for (let count = 0; count < Math.min(SEARCHES, peers / 10); count++) {
      const since = world.queue.now;
      world.pick(pages).node.search.query(word, LIMIT, (hits) => {
        counts.push(hits.length);
        values.push(world.queue.now - since);
      });
      world.run(second / 10);
    }
    world.run(4 * second);
    return { name: word, holders: Math.max(1, Math.ceil(peers / every)), counts, values };
  });
  const queried = [...queriedBy.values()];
  return {
    boundMs: 0,
    metrics: [
      ...results.map(({ name, holders, counts }) => ({
        name,
        value: counts.filter(Boolean).length / counts.length,
        meaning: `of ${counts.length} searches find a word that ${holders} of the pages have`,
      })),
      {
        name: "maxQueries",
        value: Math.max(...queried.map(({ length }) => length)),
        goal: `≤ ${SEARCH_BUDGET}`,
        meaning: "frames that one search sends out",
      },
      {
        name: "peersQueried",
        value: percentile(
          queried.map((nodeIds) => new Set(nodeIds).size),
          0.5,
        ),
        meaning: "by one search, median",
      },
      {
        name: "maxHits",
        value: Math.max(...results.flatMap(({ counts }) => counts)),
        goal: `≤ ${LIMIT}`,
        meaning: "of one search",
      },
    ],
    completions: results,
    load: [],
    loadEveryMs: second,
    steps: world.queue.happened,
    stepMs: performance.now() - startedAt,
  };
}

export const search: Scenario = {
  name: "search",
  about: "pages search the overlay by keyword",
  peers: 2000,
  run: searchWorld,
};
