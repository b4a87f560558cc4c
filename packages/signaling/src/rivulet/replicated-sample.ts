import { CountMap } from "../maps.ts";
import type { ProcessId } from "../ports.ts";
import type { Gate } from "./gate.ts";

/** Enough for the other members here to find their peers among. The samples of 64 processes fit in a swarm's default limit. */
export const SAMPLE_SIZE = 128;
/** Any client can claim to be a seeder, so their own sample is small. */
export const SEEDER_SAMPLE_SIZE = 8;
/** A page is passive in many swarms, and where a process has more, the others have some of their own. */
export const PASSIVE_SAMPLE_SIZE = 16;

interface Sampled {
  readonly home: ProcessId | undefined;
  readonly isLocalOnly?: boolean;
  readonly isSuperPeer: boolean;
  readonly isSeeder?: boolean | undefined;
  readonly isPassive?: boolean;
  readonly siteGroup?: string | undefined;
  readonly gate?: Gate | undefined;
}

/**
 * Chooses the members of one swarm that other processes are told of. Replicating all would cost viewers × processes in
 * memory and backplane traffic. The others meet only members of this process, and the sample connects them to the rest.
 */
export class ReplicatedSample {
  /** By `kindOf`. */
  readonly #sizes = new CountMap();

  /** Whether a member here is replicated from now on. `known`: what the swarm had of it. Nobody leaves the sample. */
  admits(member: Sampled, known: Sampled | undefined): boolean {
    if (known && !known.isLocalOnly) return true;
    // A site group's members meet only each other, and may be spread over all processes.
    if (member.siteGroup !== undefined || member.isSuperPeer) return true;
    return this.#sizes.of(kindOf(member)) < limitOf(member);
  }

  count(member: Sampled, change: 1 | -1): void {
    if (member.home !== undefined || member.isLocalOnly || member.siteGroup !== undefined) return;
    this.#sizes.add(kindOf(member), change);
  }
}

function limitOf({ gate, isSeeder, isPassive }: Sampled): number {
  if (isSeeder) return SEEDER_SAMPLE_SIZE;
  if (isPassive) return PASSIVE_SAMPLE_SIZE;
  // Every process must see that `minViewers` is reached.
  return Math.max(SAMPLE_SIZE, gate?.minViewers ?? 0);
}

/** Each kind has its own sample, so that pages crowd out no seeder, and passive or restricted ones no others. */
function kindOf({ gate, isSeeder, isPassive }: Sampled): string {
  if (isSeeder) return "seeder";
  if (isPassive) return "passive";
  return gate ? `${gate.isBarred} ${gate.site}` : "";
}
