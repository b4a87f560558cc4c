import { isDeepStrictEqual } from "node:util";
import { decodePlaying, parseNatKind, parsePeerId } from "@rivulet/sdk/protocol";
import { ifValid } from "../json/read.ts";
import type { Entry, ProcessId } from "../ports.ts";
import { parseGate } from "./gate.ts";
import { formatCoverage, type Member, parseCoverage } from "./swarm.ts";

/** Whether anything has changed that other processes have to know. */
export function hasNews(before: Member, after: Member): boolean {
  return (
    before.home !== after.home ||
    before.isLocalOnly !== after.isLocalOnly ||
    before.siteGroup !== after.siteGroup ||
    before.isStranded !== after.isStranded ||
    before.isPassive !== after.isPassive ||
    before.complete !== after.complete ||
    before.free !== after.free ||
    before.nat !== after.nat ||
    before.blamesOrigin !== after.blamesOrigin ||
    !isDeepStrictEqual(before.playing, after.playing) ||
    !isDeepStrictEqual(before.have, after.have) ||
    !isDeepStrictEqual(before.gate, after.gate)
  );
}

/** A member as other processes are sent it, with its age instead of a time, because machines' clocks differ. */
export function formatMember(member: Member, now: number): Entry {
  return {
    peer: member.peer,
    group: member.group,
    complete: member.complete,
    ageMs: Math.round(now - member.since),
    ...(member.isSuperPeer && { superPeer: true }),
    ...(member.isSeeder && { seeder: true }),
    ...(member.isPassive && { passive: true }),
    ...(member.address && { address: member.address }),
    ...(member.siteGroup !== undefined && { siteGroup: member.siteGroup }),
    ...(member.isStranded && { stranded: true }),
    ...(member.have && { have: formatCoverage(member.have) }),
    ...(member.free !== undefined && { free: member.free }),
    ...(member.nat && { nat: member.nat }),
    ...(member.playing && { playing: member.playing }),
    ...(member.blamesOrigin !== undefined && { slowOrigin: member.blamesOrigin }),
    ...(member.gate && { gate: member.gate }),
  };
}

const MAX_GROUP_LENGTH = 64;

/** Undefined for an entry that no process of this version sends. */
export function parseMember(entry: unknown, home: ProcessId, now: number): Member | undefined {
  if (typeof entry !== "object" || entry === null) return undefined;
  const { peer, group, complete, ageMs, superPeer, have, free, nat, playing, gate }: Entry = { ...entry };
  const { seeder, passive, address, siteGroup, stranded, slowOrigin }: Entry = { ...entry };
  const id = ifValid(() => parsePeerId(peer));
  if (id === undefined || typeof group !== "string" || group.length > MAX_GROUP_LENGTH) return undefined;
  if (typeof complete !== "boolean" || typeof ageMs !== "number" || !(ageMs >= 0)) return undefined;
  return {
    peer: id,
    home,
    group,
    isSuperPeer: superPeer === true,
    ...(seeder === true && { isSeeder: true }),
    ...(passive === true && { isPassive: true }),
    ...(typeof address === "string" && { address: address.slice(0, MAX_GROUP_LENGTH) }),
    ...(typeof siteGroup === "string" && { siteGroup: siteGroup.slice(0, MAX_GROUP_LENGTH) }),
    ...(stranded === true && { isStranded: true }),
    since: now - ageMs,
    complete,
    have: parseCoverage(typeof have === "string" ? have : undefined),
    free: typeof free === "number" && free >= 0 ? free : undefined,
    ...(free === 0 && { isFull: true }),
    nat: parseNatKind(nat),
    playing: playing === undefined ? undefined : ifValid(() => decodePlaying(playing)),
    ...(typeof slowOrigin === "boolean" && { blamesOrigin: slowOrigin }),
    gate: parseGate(gate),
    position: 0,
    positionInGroup: 0,
  };
}
