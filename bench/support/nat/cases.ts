import { isDeepStrictEqual } from "node:util";
import type { Router } from "./routers.ts";

/** Two homes and a server, with what must come of them. */
export interface Case {
  /** The router of the visitor who waits, and that of the one who arrives and dials. */
  readonly routers: readonly [Router, Router];
  /** How many of the two STUN ports the operator's firewall leaves open. `unset`: there is no `--stun-alt-port`. */
  readonly ports: 0 | 1 | 2 | "unset";
  readonly hasTurn?: true;
  readonly kinds: readonly [string, string];
  /** For the second visitor's next page, which remembers its kind. */
  readonly outcome: "connected" | "failed" | "not dialled";
  /** TURN allocations of both sides: for the first page, and for the next. */
  readonly allocations?: readonly [number, number];
}

const FIELDS = ["kinds", "outcome", "allocations"] as const;
type Field = (typeof FIELDS)[number];

export function unexpectedFields(result: Pick<Case, Field>, given: Case): Field[] {
  const [first = 0, next] = given.allocations ?? [];
  // If its probe ends before the first offer, a waiting visitor behind a cone allocates nothing.
  const hasSpared = given.kinds[0] === "cone" && isDeepStrictEqual(result.allocations, [first - 1, next]);
  return FIELDS.filter(
    (field) => !isDeepStrictEqual(result[field], given[field]) && !(field === "allocations" && hasSpared),
  );
}

const UNKNOWN = ["unknown", "unknown"] as const;
const TURN = { ports: 2, hasTurn: true, outcome: "connected" } as const;

export const CASES: Readonly<Record<string, Case>> = {
  cones: { routers: ["cone", "cone"], ports: 2, kinds: ["cone", "cone"], outcome: "connected" },
  symmetric: {
    routers: ["symmetric", "symmetric"],
    ports: 2,
    kinds: ["symmetric", "symmetric"],
    outcome: "not dialled",
  },
  "no-udp": { routers: ["cone", "no-udp"], ports: 2, kinds: ["cone", "blocked"], outcome: "not dialled" },
  "one-port": { routers: ["cone", "symmetric"], ports: 1, kinds: UNKNOWN, outcome: "failed" },
  "no-port": { routers: ["cone", "symmetric"], ports: 0, kinds: UNKNOWN, outcome: "failed" },
  "turn-unset": { ...TURN, routers: ["cone", "cone"], ports: "unset", kinds: UNKNOWN, allocations: [2, 2] },
  "turn-cones": { ...TURN, routers: ["cone", "cone"], kinds: ["cone", "cone"], allocations: [2, 0] },
  "turn-symmetric": {
    ...TURN,
    routers: ["symmetric", "cone"],
    kinds: ["symmetric", "cone"],
    allocations: [2, 1],
  },
  "turn-no-udp": { ...TURN, routers: ["cone", "no-udp"], kinds: ["cone", "unknown"], allocations: [2, 1] },
  "turn-strict": { ...TURN, routers: ["cone", "strict"], kinds: ["cone", "cone"], allocations: [2, 2] },
};
