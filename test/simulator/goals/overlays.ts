import { lookupWorld } from "../scenarios/lookup.ts";
import { talkingRoom } from "../scenarios/room.ts";
import { searchWorld } from "../scenarios/search.ts";
import { type GoalWorld, noProgress, withGoals } from "./goal-world.ts";

const LOOKUP_PHASES = ["", "Recovered", "UnderAttack", "WithoutSuperPeers"];

/** The overlay without a server, and a room's mesh. */
export const OVERLAY_GOALS: readonly GoalWorld[] = [
  {
    name: "lookup",
    about: "1,000 pages under churn find the one holder of a content",
    cpuSeconds: 80,
    run() {
      const { metrics } = lookupWorld({ seed: 1, peers: 1000, progress: noProgress });
      const phases = LOOKUP_PHASES.flatMap((phase) =>
        withGoals(metrics, {
          [`found${phase}`]: "≥ 0.99",
          [`steps${phase}`]: "≤ 10",
          [`answered${phase}`]: "≥ 0.9",
        }),
      );
      return [...phases, ...withGoals(metrics, { maxConnections: "≤ 12" })];
    },
  },
  {
    name: "search",
    about: "200 pages search for a word that one in twenty has",
    cpuSeconds: 5,
    run() {
      const { metrics } = searchWorld({ seed: 1, peers: 200, progress: noProgress });
      return withGoals(metrics, { usual: "≥ 0.9" });
    },
  },
  {
    name: "room",
    about: "a fifth of a room of 200 vanishes while ten members send",
    cpuSeconds: 280,
    async run() {
      const { metrics } = await talkingRoom({ seed: 1, peers: 200, progress: noProgress });
      return withGoals(metrics, {
        copies: "1 to 1.3",
        lost: "= 0",
        repeated: "= 0",
        lastLeaveSeconds: "≤ 20",
        maxNeighbours: "≤ 16",
      });
    },
  },
];
