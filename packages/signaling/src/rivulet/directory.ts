import { isDeepStrictEqual } from "node:util";
import {
  ADDRESS_GROUP,
  type AnnounceMessage,
  type ContentId,
  type PeerId,
  type PeerListing,
} from "@rivulet/sdk/protocol";
import { DEFAULTS } from "../config/assemble.ts";
import type { SignalingOptions } from "../config/options.ts";
import { ListMap } from "../maps.ts";
import type { Refusal } from "../outgoing.ts";
import { type ClusterPort, type Entry, NO_CLUSTER, type ProcessId, SWARM_PREFIX } from "../ports.ts";
import { type SwarmLimits, SwarmTable } from "../swarm-table.ts";
import { addressGroupOf, isAddressGroup, type Placement } from "./address-groups.ts";
import type { Gate } from "./gate.ts";
import { formatMember, hasNews, parseMember } from "./member-entry.ts";
import { Memberships } from "./memberships.ts";
import { isCandidate, isNear, type PeerChoice, playsFor } from "./peer-selection.ts";
import { audienceGateOf, type Member, parseCoverage, Swarm } from "./swarm.ts";

export type DirectoryLimits = SwarmLimits &
  Pick<SignalingOptions, "maxPeersPerReply"> &
  Partial<Pick<SignalingOptions, "minAddressGroup">>;

/** The peer that announces, as the server knows it. */
interface Announcer {
  readonly peer: PeerId;
  /** Its rate-limit key; see `addressKey`. */
  readonly address: string;
  readonly group: string;
  readonly isSuperPeer: boolean;
  readonly isSeeder?: boolean | undefined;
  readonly gate?: Gate | undefined;
  /** Its named site group. */
  readonly siteGroup?: string | undefined;
  /** It is never grouped by its address. */
  readonly isUngrouped?: boolean | undefined;
}

/** What a member is told about its swarm. */
export interface Listing {
  readonly peers: readonly PeerListing[];
  readonly members: number;
  /** The name of its site group, or `ADDRESS_GROUP` for that of its address. */
  readonly siteGroup?: string;
  readonly originFull?: true;
}

type AnnounceResult =
  ({ readonly outcome: "listed" } & Listing) | ({ readonly outcome: "refused" } & Refusal);

/** File swarms are refused beyond this share of each limit on swarms, so that they never crowd out a manifest. */
const FILE_SHARE = 1 / 2;

/** Any client can claim to be a seeder, so only this many of a site group's are listed first. */
const MAX_FIRST_SEEDERS = 2;

/** This many waiting members are told of a newcomer: it accepts no more connections. */
const MAX_WAITING = 12;

/** Who is in which swarm. */
export class Directory {
  readonly #limits: DirectoryLimits;
  readonly #choose: PeerChoice;
  readonly #cluster: ClusterPort;
  readonly #swarms: SwarmTable<ContentId, Swarm>;
  /** The limits apply to each kind of member separately, so that passive ones never crowd out the others. */
  readonly #active: Memberships;
  readonly #passive: Memberships;
  readonly #contentsOf = new ListMap<PeerId, ContentId>();
  /** Called when a swarm has grown or shrunk past a size at which the standing of members changes. */
  onThreshold: (content: ContentId, change: "grown" | "shrunk") => void = () => {};
  /** Called when a peer here has changed its site group, or is no longer alone. `update` has its new listings. */
  onOutdated: (peer: PeerId) => void = () => {};

  constructor(limits: DirectoryLimits, choose: PeerChoice, cluster: ClusterPort = NO_CLUSTER) {
    this.#limits = limits;
    this.#swarms = new SwarmTable(limits, cluster);
    this.#active = new Memberships(limits);
    this.#passive = new Memberships(limits);
    this.#choose = choose;
    this.#cluster = cluster;
  }

  /** Like `members`, without passive members. */
  get swarms(): number {
    return this.#active.swarms;
  }

  /** Memberships of peers that are connected here: a peer in two swarms counts twice. */
  get members(): number {
    return this.#active.members;
  }

  /** The same two counts of passive members. */
  get passive(): Pick<Memberships, "swarms" | "members"> {
    return this.#passive;
  }

  /** Peers that are connected here and in a swarm. */
  get peers(): number {
    return this.#contentsOf.size;
  }

  /** Joins a swarm or updates a member, and chooses peers for the response. */
  announce(announcer: Announcer, message: Omit<AnnounceMessage, "type">, now: number): AnnounceResult {
    const { peer, address, group, isSuperPeer, isSeeder, gate } = announcer;
    const { content, want, complete, have, free, title, nat, playing, slowOrigin } = message;
    const isPassive = message.watched === true && want === 0;
    const refusal = this.#admit(announcer, message, isPassive);
    if (refusal) return { outcome: "refused", ...refusal };
    const swarm =
      this.#swarms.get(content) ??
      this.#swarms.open(content, SWARM_PREFIX.rivulet + content, new Swarm(address));
    const { siteGroup, isStranded } = this.#place(announcer, message, now);
    const known = swarm.get(peer);
    const wasHere = known !== undefined && known.home === undefined;
    const member: Member = {
      peer,
      group,
      address: announcer.isUngrouped ? undefined : address || undefined,
      siteGroup,
      isStranded,
      isSuperPeer,
      isSeeder,
      isPassive,
      ...(title && { title }),
      home: undefined,
      isLocalOnly: false,
      since: wasHere ? known.since : now,
      complete,
      have: parseCoverage(have),
      free,
      isFull: free === 0,
      nat,
      playing,
      blamesOrigin: slowOrigin ?? known?.blamesOrigin,
      gate,
      want: Math.min(want, this.#limits.maxPeersPerReply),
      told: "open",
      position: 0,
      positionInGroup: 0,
    };
    this.#put(content, swarm, member);
    if (!wasHere) this.#contentsOf.add(peer, content);
    if (!known || hasNews(known, member)) this.#publish(content, member, now);
    this.#groupByAddress(swarm, member, now);
    const placed = swarm.get(peer) ?? member;
    const listing = this.#list(swarm, placed, now);
    this.#wake(swarm, placed, known);
    return { outcome: "listed", ...listing };
  }

  /** Counts a member that is new, or changes its kind, against the limits. If it is refused, it is no member afterwards. */
  #admit(
    announcer: Announcer,
    { content, file }: Pick<AnnounceMessage, "content" | "file">,
    isPassive: boolean,
  ): Refusal | undefined {
    const { peer } = announcer;
    const known = this.member(peer, content);
    const before = known && known.home === undefined ? this.#membershipsOf(known) : undefined;
    const after = this.#membershipsOf({ isPassive });
    if (after === before) return undefined;
    const refusal = after.refusal(content, announcer, file && !isPassive ? FILE_SHARE : 1);
    // One that moves here from another process is never refused.
    if (refusal && known?.home === undefined) {
      this.leave(peer, content);
      return refusal;
    }
    before?.remove(content, peer);
    after.add(content, announcer);
    return undefined;
  }

  #membershipsOf({ isPassive }: Pick<Member, "isPassive">): Memberships {
    return isPassive ? this.#passive : this.#active;
  }

  /** The announcer's placement from now on, which is applied to the swarms that it is in. */
  #place(
    announcer: Announcer,
    { alone, want }: Pick<AnnounceMessage, "alone" | "want">,
    now: number,
  ): Placement {
    const { peer, address, siteGroup: named, isSeeder } = announcer;
    const contents = this.contentsOf(peer);
    const before: Placement = (contents[0] && this.member(peer, contents[0])) ?? {};
    const place = (after: Placement) =>
      after.siteGroup === before.siteGroup && after.isStranded === before.isStranded
        ? before
        : this.#move(peer, after, now);
    if (named !== undefined) return place({ siteGroup: named });
    // A page that has left its group keeps saying `alone`, so that it stays out after a reconnect.
    const outside = before.isStranded || (alone && !isSeeder) ? { isStranded: true } : {};
    if (!isAddressGroup(before.siteGroup) || (outside.isStranded && want > 0)) return place(outside);
    const stays = contents.some((content) => {
      if (this.member(peer, content)?.isPassive) return false;
      const census = this.#swarms.get(content)?.addresses;
      return isSeeder ? census?.hasGroup(address) : census?.keepsGroup(address, this.#minAddressGroup);
    });
    return stays ? before : place(outside);
  }

  get #minAddressGroup(): number {
    return this.#limits.minAddressGroup ?? DEFAULTS.minAddressGroup;
  }

  /** Each process groups its own members, when it learns that their address has enough. */
  #groupByAddress(swarm: Swarm, { address, peer: cause }: Member, now: number): void {
    const minAddressGroup = this.#minAddressGroup;
    if (address === undefined || !swarm.addresses.isDue(address, minAddressGroup)) return;
    const group = (member: Member | undefined) => {
      if (member?.address !== address || member.home !== undefined) return;
      if (member.siteGroup !== undefined || member.isStranded || member.isPassive) return;
      this.#move(member.peer, { siteGroup: addressGroupOf(address) }, now);
    };
    // Usually only the newcomer is left to group, and the swarm need not be searched.
    group(swarm.get(cause));
    if (swarm.addresses.isDue(address, minAddressGroup)) swarm.members.forEach(group);
  }

  #move(peer: PeerId, placement: Placement, now: number): Placement {
    const { siteGroup, isStranded } = placement;
    this.#change(peer, now, (known) => ({ ...known, siteGroup, isStranded, told: undefined }));
    if (this.#contentsOf.has(peer)) this.onOutdated(peer);
    return placement;
  }

  /** A new listing for a member here whose last one is outdated; otherwise undefined. */
  update(peer: PeerId, content: ContentId, now: number): Listing | undefined {
    const swarm = this.#swarms.get(content);
    const member = swarm?.get(peer);
    if (!swarm || !member || swarm.standingOf(member) === member.told) return undefined;
    return this.#list(swarm, member, now);
  }

  #list(swarm: Swarm, member: Member, now: number): Listing {
    member.told = swarm.standingOf(member);
    const { siteGroup } = member;
    const part = swarm.within(member);
    const seeders = firstSeeders(part, member);
    const chosen = member.told === "open" ? this.#peersFor(part, member, { seeders, now }) : [];
    if (member.told === "open" && member.want) noteWaiting(part.waiting, member, chosen);
    // Pages dial near peers first. Within a site group that is for connections with its first seeders.
    const near = (other: Member) =>
      siteGroup === undefined ? isNear(other, member) : seeders.includes(other) || seeders.includes(member);
    const peers = chosen.map((other) => ({
      peer: other.peer,
      complete: other.complete,
      ...(near(other) && { near: true }),
      ...(playsFor(other, member) && { plays: true }),
    }));
    const name = isAddressGroup(siteGroup) ? ADDRESS_GROUP : siteGroup;
    return {
      peers,
      members: swarm.sizeFor(member),
      ...(name !== undefined && { siteGroup: name }),
      ...(this.#isOriginFull(member, now) && { originFull: true }),
    };
  }

  /** By the member's largest audience: that of a low rendition has only the slow viewers. */
  #isOriginFull({ peer, blamesOrigin, siteGroup }: Member, now: number): boolean {
    // Its peers are on its own side of the slow link.
    if (siteGroup !== undefined) return blamesOrigin === true;
    const audiences = this.contentsOf(peer).flatMap((content) => {
      const swarm = this.#swarms.get(content);
      return swarm && !swarm.get(peer)?.isPassive ? swarm.origin : [];
    });
    return audiences.sort((a, b) => b.size - a.size)[0]?.isFull(now) ?? false;
  }

  #peersFor(swarm: Swarm, member: Member, { seeders, now }: { seeders: Member[]; now: number }): Member[] {
    const { want = 0 } = member;
    const chosen = this.#choose(swarm, { member, want, now });
    if (member.siteGroup === undefined) return chosen;
    const first = seeders.filter((other) => other !== member && !(other.complete && member.complete));
    return [...new Set([...first, ...chosen])].slice(0, want);
  }

  /** Changes the gate of a peer that is connected here, in all its swarms. */
  setGate(peer: PeerId, gate: Gate | undefined, now: number): void {
    this.#change(peer, now, (known) =>
      isDeepStrictEqual(known.gate, gate) ? undefined : { ...known, gate },
    );
  }

  #change(peer: PeerId, now: number, changed: (known: Member) => Member | undefined): void {
    for (const content of this.contentsOf(peer)) {
      const swarm = this.#swarms.get(content);
      const known = swarm?.get(peer);
      const member = known && changed(known);
      if (!swarm || !member) continue;
      this.#put(content, swarm, member);
      this.#publish(content, member, now);
    }
  }

  #publish(content: ContentId, member: Member, now: number): void {
    if (!member.isLocalOnly)
      this.#cluster.put(SWARM_PREFIX.rivulet + content, member.peer, formatMember(member, now));
  }

  #put(content: ContentId, swarm: Swarm, member: Member): void {
    const known = swarm.get(member.peer);
    if (member.home === undefined) member.isLocalOnly = !swarm.sample.admits(member, known);
    swarm.put(member);
    if (!swarm.hasGates) return;
    const [gate, before] = [audienceGateOf(member), known && audienceGateOf(known)];
    const isEnough = gate && !before && swarm.viewersOf(gate) === gate.minViewers;
    if (isEnough || (!known && swarm.size === 2)) this.onThreshold(content, "grown");
    else if (member.isPassive && isOneShort(swarm, before)) this.onThreshold(content, "shrunk");
  }

  #remove(content: ContentId, swarm: Swarm, member: Member): void {
    swarm.remove(member.peer);
    if (!swarm.hasGates) return;
    if (isOneShort(swarm, audienceGateOf(member)) || swarm.size === 1) this.onThreshold(content, "shrunk");
  }

  leave(peer: PeerId, content: ContentId): void {
    const swarm = this.#swarms.get(content);
    const member = swarm?.get(peer);
    if (!swarm || !member || member.home !== undefined) return;
    this.#remove(content, swarm, member);
    this.#membershipsOf(member).remove(content, peer);
    this.#contentsOf.remove(peer, content);
    if (!member.isLocalOnly) this.#cluster.gone(SWARM_PREFIX.rivulet + content, peer);
    this.#swarms.closeIfEmpty(content, SWARM_PREFIX.rivulet + content);
  }

  /** Leaves every swarm. */
  forget(peer: PeerId): void {
    for (const content of this.#contentsOf.of(peer)) this.leave(peer, content);
  }

  /** The swarms of a peer that is connected here. */
  contentsOf(peer: PeerId): readonly ContentId[] {
    return this.#contentsOf.of(peer);
  }

  /** A member, whichever process it is connected to. */
  member(peer: PeerId, content: ContentId): Member | undefined {
    return this.#swarms.get(content)?.get(peer);
  }

  /** `content` may be any string. */
  swarm(content: string): Swarm | undefined {
    const byText: ReadonlyMap<string, Swarm> = this.#swarms;
    return byText.get(content);
  }

  /** The replicated members of a swarm that are connected here, as other processes are sent them. */
  entries(content: ContentId, now: number): { readonly peer: PeerId; readonly entry: Entry }[] {
    const members = this.#swarms.get(content)?.members ?? [];
    const here = members.filter(({ home, isLocalOnly }) => home === undefined && !isLocalOnly);
    return here.map((member) => ({ peer: member.peer, entry: formatMember(member, now) }));
  }

  /** A member of another process has joined or changed. Ignored where nobody here is in the swarm. */
  putElsewhere(
    home: ProcessId,
    content: ContentId,
    news: { readonly entry: unknown; readonly now: number },
  ): void {
    const swarm = this.#swarms.get(content);
    const member = parseMember(news.entry, home, news.now);
    if (!swarm || !member) return;
    const known = swarm.get(member.peer);
    if (known && known.home === undefined) return;
    if (!known && swarm.remoteSizeLike(member) >= this.#limits.maxMembersPerRoom) return;
    this.#put(content, swarm, member);
    this.#groupByAddress(swarm, member, news.now);
    this.#wake(swarm, member, known);
  }

  /**
   * Tells waiting members of a new peer that will not dial them: they do not upload and are listed to nobody, or it is
   * passive, or connected to another process. A waiting page announces only once a minute.
   */
  #wake(swarm: Swarm, member: Member, before: Member | undefined): void {
    const dials = member.home === undefined && !member.isPassive;
    for (const peer of swarm.within(member).waiting) {
      const waiting = swarm.get(peer);
      if (!waiting || (dials && waiting.free !== 0)) continue;
      if (!isCandidate(swarm, member, waiting) || (before && isCandidate(swarm, before, waiting))) continue;
      waiting.told = undefined;
      this.onOutdated(peer);
    }
  }

  goneElsewhere(home: ProcessId, content: ContentId, peer: string): void {
    const swarm = this.#swarms.get(content);
    const member = swarm?.get(peer);
    if (swarm && member?.home === home) this.#remove(content, swarm, member);
  }

  /** Removes all members that were connected to that process. */
  lostProcess(home: ProcessId): void {
    for (const [content, swarm] of this.#swarms)
      for (const member of swarm.members) if (member.home === home) this.#remove(content, swarm, member);
  }
}

function isOneShort(swarm: Swarm, gate: Gate | undefined): boolean {
  return gate !== undefined && swarm.viewersOf(gate) === gate.minViewers - 1;
}

/** Of a site group's seeders that accept connections: those whose token proves their role, then the oldest. */
function firstSeeders({ seeders }: Swarm, asker: Member): Member[] {
  return [...seeders]
    .filter((seeder) => seeder === asker || seeder.free !== 0)
    .sort((a, b) => Number(b.isSuperPeer) - Number(a.isSuperPeer) || a.since - b.since)
    .slice(0, MAX_FIRST_SEEDERS);
}

function noteWaiting(waiting: Set<PeerId>, member: Member, listed: readonly Member[]): void {
  for (const { peer } of [member, ...listed]) waiting.delete(peer);
  if (listed.length === 0) waiting.add(member.peer);
  const [oldest] = waiting;
  if (oldest && waiting.size > MAX_WAITING) waiting.delete(oldest);
}
