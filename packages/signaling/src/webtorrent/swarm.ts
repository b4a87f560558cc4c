import type { Random } from "@rivulet/sdk/protocol";
import { ListMap } from "../maps.ts";
import type { WireText } from "../outgoing.ts";
import type { ProcessId } from "../ports.ts";
import { RandomSet } from "../random-set.ts";
import type { BinaryId } from "./messages.ts";

/** Where a member is connected: to this process, or to another one. Each process numbers its own members. */
export type MemberLocation =
  | { readonly kind: "here"; readonly number: number }
  | { readonly kind: "elsewhere"; readonly home: ProcessId; readonly number: number };

export interface SwarmMember {
  readonly peerId: BinaryId;
  readonly location: MemberLocation;
  readonly isSeeder: boolean;
  /** When it last announced, in ms of this process's clock. Unused for members of other processes. */
  announcedAt: number;
  /** For the swarm's `RandomSet`. */
  position: number;
}

/** The members of one info hash. */
export class Swarm {
  readonly infoHash: BinaryId;
  /** The info hash as it is written in a message. */
  readonly text: WireText;
  /** The address whose peer joined first. */
  readonly openedBy: string;
  readonly #leechers = new RandomSet<SwarmMember>();
  readonly #seeders = new RandomSet<SwarmMember>();
  /** Members that are connected to other processes, by process and number. */
  readonly #elsewhere = new Map<string, SwarmMember>();
  /** The same by peer id, so that an answer finds its way without a search. Most swarms never need it. */
  #elsewhereById: ListMap<BinaryId, SwarmMember> | undefined;
  /** How many members have reported a completed download since the swarm was created. */
  downloaded = 0;

  constructor(infoHash: BinaryId, text: WireText, openedBy: string) {
    this.infoHash = infoHash;
    this.text = text;
    this.openedBy = openedBy;
  }

  get complete(): number {
    return this.#seeders.size;
  }

  get incomplete(): number {
    return this.#leechers.size;
  }

  get size(): number {
    return this.#seeders.size + this.#leechers.size;
  }

  /** Members that are connected to this process. */
  get localSize(): number {
    return this.size - this.#elsewhere.size;
  }

  /** Members that are connected to this process. */
  get here(): readonly SwarmMember[] {
    return [...this.#leechers.items, ...this.#seeders.items].filter(
      ({ location }) => location.kind === "here",
    );
  }

  /** Members that are connected to other processes. */
  get elsewhere(): readonly SwarmMember[] {
    return [...this.#elsewhere.values()];
  }

  atElsewhere(location: Extract<MemberLocation, { kind: "elsewhere" }>): SwarmMember | undefined {
    return this.#elsewhere.get(locationKey(location));
  }

  /** The other processes to which members with this peer id are connected. */
  homesOf(peerId: BinaryId): ReadonlySet<ProcessId> {
    const homes = new Set<ProcessId>();
    for (const { location } of this.#elsewhereById?.get(peerId) ?? [])
      if (location.kind === "elsewhere") homes.add(location.home);
    return homes;
  }

  add(member: SwarmMember): void {
    this.#setOf(member).add(member);
    if (member.location.kind === "here") return;
    this.#elsewhere.set(locationKey(member.location), member);
    this.#elsewhereById ??= new ListMap();
    this.#elsewhereById.add(member.peerId, member);
  }

  remove(member: SwarmMember): void {
    this.#setOf(member).delete(member);
    if (member.location.kind === "here") return;
    this.#elsewhere.delete(locationKey(member.location));
    this.#elsewhereById?.remove(member.peerId, member);
  }

  /**
   * Draws up to `count` members, each once, without the asker and others of its peer id. A seeder gets leechers first,
   * but then seeders too: where peers meet over a torrent only to talk, all of them are complete.
   */
  draw(asker: SwarmMember, count: number, random: Random): SwarmMember[] {
    const drawn: SwarmMember[] = [];
    const leechers = this.#leechers.size;
    let drawnLeechers = 0;
    let drawnSeeders = 0;
    // Members with the asker's peer id are drawn and skipped. There are few of them, as `PeerIds` sees to.
    for (let left = this.size; left > 0 && drawn.length < count; left--) {
      const leechersLeft = leechers - drawnLeechers;
      const isLeecher = asker.isSeeder ? leechersLeft > 0 : random.below(left) < leechersLeft;
      const member = isLeecher
        ? this.#leechers.draw(drawnLeechers++, random)
        : this.#seeders.draw(drawnSeeders++, random);
      if (member.peerId !== asker.peerId) drawn.push(member);
    }
    return drawn;
  }

  #setOf({ isSeeder }: SwarmMember): RandomSet<SwarmMember> {
    return isSeeder ? this.#seeders : this.#leechers;
  }
}

function locationKey(location: Extract<MemberLocation, { kind: "elsewhere" }>): string {
  return `${location.home}/${location.number}`;
}
