import { directRoute, minute, type Random } from "@rivulet/sdk/protocol";
import { randomOrder } from "../random-set.ts";
import { gain, type Member, type Swarm } from "./swarm.ts";

/** Chooses up to `want` members for an announce response, all of them useful to the announcing peer. */
export type PeerChoice = (
  swarm: Swarm,
  asker: { readonly member: Member; readonly want: number; readonly now: number },
) => Member[];

/** Every candidate is equally likely. The work grows with `want`, not with the swarm. */
export function randomPeers(random: Random): PeerChoice {
  return (swarm, { member, want }) => [...candidates(swarm, member, random).take(want)];
}

/** What each reason to prefer a candidate weighs. */
const WEIGHTS = { plays: 12, likelyRoute: 6, gain: 4, near: 3, free: 2, superPeer: 2, age: 1 };
/** How many candidates are compared for each peer that is wanted, so that the work does not grow with the swarm. */
const SAMPLE_FACTOR = 4;
const LEAST_SAMPLE = 64;

/**
 * Prefers peers that have what the asker lacks, are near, accept connections, and have stayed. `randomShare` (0 to 1)
 * of each response is drawn from all candidates instead: without it a swarm would fall apart into groups that never
 * learn of each other.
 */
export function rankedPeers({
  random,
  randomShare,
  hasRelay = false,
}: {
  readonly random: Random;
  readonly randomShare: number;
  /** The server hands out a TURN relay, through which any pair connects. */
  readonly hasRelay?: boolean;
}): PeerChoice {
  return (swarm, { member, want: wanted, now }) => {
    const want = Math.min(wanted, mostOf(Math.max(0, swarm.drawableSize - 1)));
    const isReachable = (other: Member) => hasRelay || routeOf(other, member) !== "none";
    const drawn = candidates(swarm, member, random).take(Math.ceil(want * randomShare));
    const byChance = [...drawn.filter(isReachable)];
    const taken = new Set(byChance);
    const size = Math.max(LEAST_SAMPLE, SAMPLE_FACTOR * want);
    const ranked = sampled(swarm, { asker: member, size, random })
      .filter((other) => !taken.has(other) && isReachable(other))
      .map((other) => ({ other, worth: worthOf(other, member, now) }))
      .sort((a, b) => b.worth - a.worth)
      .map(({ other }) => other);
    return [...ranked.slice(0, want - byChance.length), ...byChance];
  };
}

const SMALL_SWARM = 16;

/** A response lists all of a small swarm, and at most half of a larger one, so that nobody can enumerate a large audience. */
function mostOf(others: number): number {
  return others <= SMALL_SWARM ? others : Math.max(SMALL_SWARM, Math.floor(others / 2));
}

/** Up to half of the sample are neighbours, which would rarely be drawn from a large swarm. */
function sampled(
  swarm: Swarm,
  { asker, size, random }: { readonly asker: Member; readonly size: number; readonly random: Random },
): Member[] {
  const neighbours = swarm.drawableSize > size ? [...swarm.drawnFrom(asker.group, random).take(size)] : [];
  const near = neighbours.filter((other) => isCandidate(swarm, other, asker)).slice(0, size / 2);
  const far = candidates(swarm, asker, random).take(size - near.length);
  return [...new Set([...near, ...far])];
}

/** More free connections than this make a peer no better. */
const MANY_FREE = 8;
/** A peer that has stayed for this long is as likely to stay as any older one. */
const SETTLED_MS = 2 * minute;
/** What is assumed of a peer that did not say. */
const UNKNOWN = 0.5;

function worthOf(other: Member, asker: Member, now: number): number {
  const free = other.free === undefined ? UNKNOWN : Math.min(other.free, MANY_FREE) / MANY_FREE;
  const age = Math.min(1, Math.max(0, now - other.since) / SETTLED_MS);
  return (
    WEIGHTS.plays * Number(playsFor(other, asker)) +
    WEIGHTS.likelyRoute * Number(routeOf(other, asker) === "likely") +
    WEIGHTS.gain * gainOf(other, asker) +
    WEIGHTS.near * Number(isNear(other, asker)) +
    WEIGHTS.free * free +
    WEIGHTS.superPeer * Number(other.isSuperPeer) +
    WEIGHTS.age * age
  );
}

/** A member whose address is unknown has no group, and is near nobody. */
export function isNear(other: Member, asker: Member): boolean {
  return other.group !== "" && other.group === asker.group;
}

/** True if the other is a seeder, or plays the asker's track, and has reached the asker's position. */
export function playsFor(other: Member, { playing: ours }: Member): boolean {
  const { playing: theirs } = other;
  if (!ours) return false;
  if (other.complete || other.isSeeder) return true;
  if (theirs?.track !== ours.track) return false;
  return (theirs.segment ?? 0) >= (ours.segment ?? 0);
}

function gainOf(other: Member, asker: Member): number {
  if (other.complete) return 1;
  // Those far ahead are the only sources of those just behind them, so the closest source is the best.
  if (asker.playing)
    return playsFor(other, asker)
      ? (1 + (asker.playing.segment ?? 0)) / (1 + (other.playing?.segment ?? 0))
      : 0;
  return other.have && asker.have ? gain(asker.have, other.have) : UNKNOWN;
}

/** Peers behind one address or in one site group need not cross their NAT. */
function routeOf(other: Member, asker: Member): ReturnType<typeof directRoute> {
  const isInside =
    asker.siteGroup !== undefined || (asker.address !== undefined && asker.address === other.address);
  return isInside ? "likely" : directRoute(other.nat, asker.nat);
}

/** Bounds the work for a response in a swarm where nearly nobody may meet the asker. */
const MAX_DRAWN = 1024;

/** Candidates in random order. */
function* candidates(swarm: Swarm, asker: Member, random: Random): Generator<Member> {
  const size = asker.complete ? swarm.incompleteSize : swarm.openSize;
  let left = MAX_DRAWN;
  for (const position of randomOrder(size, random)) {
    const other = swarm.at(position);
    if (other && isCandidate(swarm, other, asker)) yield other;
    if (--left === 0) return;
  }
}

/** A full peer cannot be dialled, and two complete peers have nothing to exchange. */
export function isCandidate(swarm: Swarm, other: Member, asker: Member): boolean {
  if (other.peer === asker.peer || other.free === 0 || (asker.complete && other.complete)) return false;
  return swarm.mayMeet(asker, other);
}
