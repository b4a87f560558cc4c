import { meantName } from "@rivulet/sdk/protocol";
import { GROUP_NAME_RULE, isGroupName } from "../../admission/group-name.ts";
import { shown } from "../../config/option-kinds.ts";
import { badOption } from "../../config/option-names.ts";
import { byName, isAlike, isObject, membersOfFile, numberOf, type Written } from "../../config/written.ts";
import { bitsOf, GROUP_DEFAULTS, GROUP_MODES, type Network, type SiteGroup } from "./group-table.ts";

const EXAMPLE = `{ "berlin": { "networks": ["203.0.113.0/24"] } }`;
const FIELDS = ["networks", "mode", "downloadFrom", "maxViewersPerAddress"] as const;
/** The server knows an IPv6 client by this many bits; see `addressKey`. */
const MAX_IPV6_PREFIX = 64;

/** @throws RivuletError `bad-option`, naming the line and the field. */
export function readSiteGroupsFile(bytes: Uint8Array, path: string): SiteGroup[] {
  const entries = byName(membersOfFile(bytes, path, EXAMPLE), groupNamed);
  const owners = new Map<Network, string>();
  const groups = [...entries.values()].map((entry) => readGroup(entry, owners));
  for (const { name, mode, downloadFrom } of groups) {
    if (downloadFrom === undefined) continue;
    const field = `downloadFrom of ${name} ${entries.get(name)?.where}`;
    if (mode === "on") throw badOption(`${field} needs "mode": "download-only".`);
    if (!groups.some((other) => other.name === downloadFrom && other.downloadFrom === undefined))
      throw badOption(
        `${field} must name another group of this file that has no downloadFrom, not ${shown(downloadFrom)}.`,
      );
  }
  return groups;
}

function groupNamed({ name, where }: Written): string {
  if (isGroupName(name)) return name;
  throw badOption(`${shown(name)} ${where} is not a group's name of ${GROUP_NAME_RULE}, as in ${EXAMPLE}.`);
}

function readGroup({ name, value, where, members }: Written, owners: Map<Network, string>): SiteGroup {
  if (!isObject(value))
    throw badOption(`${name} ${where} takes an object, as in ${EXAMPLE}, not ${shown(value)}.`);
  const fields = byName(members(), fieldNamed);
  const read = <Name extends (typeof FIELDS)[number]>(
    field: Name,
    takes: string,
    parse: (value: unknown, label: string) => SiteGroup[Name] | undefined,
  ): Omit<SiteGroup, "name">[Name] => {
    const written = fields.get(field);
    if (!written) return GROUP_DEFAULTS[field];
    const label = `${field} of ${name} ${written.where}`;
    const parsed = parse(written.value, label);
    if (parsed === undefined) throw badOption(`${label} must be ${takes}, not ${shown(written.value)}.`);
    return parsed;
  };
  const own = (entry: unknown, label: string): Network => {
    const network = readNetwork(entry, label);
    const owner = owners.get(network) ?? name;
    if (owner !== name)
      throw badOption(`${shown(entry)} in ${label} is a network of ${owner} too; keep one.`);
    owners.set(network, name);
    return network;
  };
  return {
    name,
    networks: read("networks", `a list such as ["203.0.113.0/24"]`, (list, label) =>
      Array.isArray(list) ? list.map((entry) => own(entry, label)) : undefined,
    ),
    mode: read("mode", `"on", "download-only" or "off"`, (text) =>
      GROUP_MODES.find((mode) => typeof text === "string" && isAlike(mode, text)),
    ),
    downloadFrom: read("downloadFrom", "a group's name", (text) => (isGroupName(text) ? text : undefined)),
    maxViewersPerAddress: read("maxViewersPerAddress", "an integer, 1 or more", (written) => {
      const count = numberOf(written);
      return Number.isSafeInteger(count) && count > 0 ? count : undefined;
    }),
  };
}

function fieldNamed({ name, where }: Written): (typeof FIELDS)[number] {
  const field = FIELDS.find((known) => isAlike(known, name));
  if (field) return field;
  const meant = meantName(name, FIELDS);
  const hint = meant ? `did you mean ${meant}?` : `the fields are ${FIELDS.join(", ")}.`;
  throw badOption(`A site group has no field ${shown(name)}, ${where}; ${hint}`);
}

function readNetwork(entry: unknown, label: string): Network {
  const refused = (why: string) => badOption(`${shown(entry)} in ${label} ${why}.`);
  const [, address = "", prefix] =
    /^([\da-f.:]+)(?:\/(\d{1,3}))?$/i.exec(typeof entry === "string" ? entry.trim() : "") ?? [];
  const bits = bitsOf(address) ?? "";
  const length = prefix === undefined ? bits.length - 1 : Number(prefix);
  if (bits === "" || length >= bits.length)
    throw refused("is not an address or a CIDR range such as 203.0.113.0/24 or 2001:db8::/48");
  if (length > MAX_IPV6_PREFIX) throw refused(`is narrower than /${MAX_IPV6_PREFIX}; give the IPv6 subnet`);
  // Usually a mistyped prefix length, which would put strangers in the group.
  if (bits.includes("1", 1 + length))
    throw refused("has bits set beyond its prefix; give the network's first address");
  return bits.slice(0, 1 + length);
}
