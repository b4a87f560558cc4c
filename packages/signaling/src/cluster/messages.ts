import type { Entry, ProcessId } from "../ports.ts";

/** Processes of another version share nothing with this one. */
const CLUSTER_VERSION = 1;
/** Characters of one message. The largest carries a signal of 48 KiB, in which any character may be escaped. */
export const MAX_CLUSTER_MESSAGE_LENGTH = 320 * 1024;
/** Members in one message. */
export const MAX_CHANGES = 200;
/** Swarms in one message. */
export const MAX_LISTED_SWARMS = 200;
/** Messages of one snapshot: enough for 200,000 members of one process. */
export const MAX_SNAPSHOT_PARTS = 1000;

/** A member that joined, changed, or is listed. */
export interface Put {
  readonly peer: string;
  readonly entry: unknown;
  /** It has just joined or changed, rather than being listed again. */
  readonly isNews: boolean;
}

export type SwarmMember = readonly [swarm: string, peer: string];

/** A swarm and its version; 0 where no members of it are known. */
export type SwarmVersion = readonly [swarm: string, version: number];

/** Changes to the sender's members of a swarm since version `base`, which is 0 for a new swarm. */
export interface News {
  readonly type: "news";
  readonly base: number;
  readonly version: number;
  readonly puts: readonly Put[];
  readonly gone: readonly string[];
}

/** All members that the sender has in a swarm, in `parts` messages. */
export interface Snapshot {
  readonly type: "snapshot";
  readonly version: number;
  readonly part: number;
  readonly parts: number;
  readonly puts: readonly Put[];
}

/** Sent to all processes. */
type ToAll =
  /** `epoch`: how many times the sender has connected to the backplane. */
  | { readonly type: "beat"; readonly epoch: number }
  | { readonly type: "goodbye" }
  /** Something for the protocols. Releases up to 0.2.0 ignore it. */
  | { readonly type: "broadcast"; readonly payload: unknown };

/** Sent to the processes that have members in one swarm. */
type ToSwarm =
  /** Asks all of them for snapshots. */
  { readonly type: "who" } | News | Snapshot;

/** Sent to one process. `rooms` lists swarms; other releases read the field by that name. */
type ToProcess =
  /** The versions that the sender has of the receiver's swarms. */
  | { readonly type: "check"; readonly rooms: readonly SwarmVersion[] }
  /** The sender's own versions, where they differ from a `check`; `at` is the newest version of any of its swarms. */
  | { readonly type: "versions"; readonly at: number; readonly rooms: readonly SwarmVersion[] }
  /** Asks for snapshots of these swarms. */
  | { readonly type: "ask"; readonly rooms: readonly string[] }
  /** Asks for these members once more. */
  | { readonly type: "again"; readonly members: readonly SwarmMember[] }
  /** Something for the protocols, such as a relayed signaling message. */
  | { readonly type: "carry"; readonly payload: unknown };

export type ClusterMessage = ToAll | ToSwarm | ToProcess;

/** The kind of channel that a message came on; each kind has messages of its own. */
export type Scope = "all" | "swarm" | "process";

/** How all messages of one process start. A process recognizes its own by it, without parsing them. */
export function messageStart(sender: ProcessId): string {
  return `{"v":${CLUSTER_VERSION},"home":"${sender}",`;
}

export function encodeClusterMessage(sender: ProcessId, message: ClusterMessage): string {
  return messageStart(sender) + JSON.stringify(wireFormat(message)).slice(1);
}

/** A `Put` is sent as `[peer, entry, isNews]`, the last as 1 or 0. */
function wireFormat(message: ClusterMessage): Entry {
  if (message.type !== "news" && message.type !== "snapshot") return { ...message };
  return {
    ...message,
    puts: message.puts.map(({ peer, entry, isNews }) => [peer, entry, isNews ? 1 : 0]),
  };
}

interface Received {
  readonly sender: ProcessId;
  readonly message: ClusterMessage;
}

/** Undefined for anything else: other versions and other programs may use the same backplane. */
export function decodeClusterMessage(text: string, scope: Scope): Received | undefined {
  if (text.length > MAX_CLUSTER_MESSAGE_LENGTH) return undefined;
  const reader = MessageReader.parse(text);
  if (reader?.raw("v") !== CLUSTER_VERSION) return undefined;
  const sender = readProcessId(reader.raw("home"));
  const message = read(reader, scope);
  return sender === undefined || message === undefined ? undefined : { sender, message };
}

function readProcessId(value: unknown): ProcessId | undefined {
  return typeof value === "string" && /^[0-9a-f]{16}$/.test(value) ? value : undefined;
}

function read(reader: MessageReader, scope: Scope): ClusterMessage | undefined {
  switch (scope) {
    case "all":
      return readToAll(reader);
    case "swarm":
      return readToSwarm(reader);
    case "process":
      return readToProcess(reader);
    default:
      return scope satisfies never;
  }
}

function readToAll(reader: MessageReader): ToAll | undefined {
  const epoch = reader.integer("epoch", 0);
  if (reader.raw("type") === "goodbye") return { type: "goodbye" };
  if (reader.raw("type") === "broadcast") return { type: "broadcast", payload: reader.raw("payload") };
  return reader.raw("type") === "beat" && epoch !== undefined ? { type: "beat", epoch } : undefined;
}

function readToSwarm(reader: MessageReader): ToSwarm | undefined {
  const type = reader.raw("type");
  if (type === "who") return { type };
  const version = reader.integer("version", 1);
  const puts = reader.list("puts", MAX_CHANGES, readPut);
  if (version === undefined || !puts) return undefined;
  if (type === "news") {
    const base = reader.integer("base", 0);
    const gone = reader.list("gone", MAX_CHANGES, readPeer);
    return base === undefined || base >= version || !gone ? undefined : { type, base, version, puts, gone };
  }
  const parts = reader.integer("parts", 1);
  const part = reader.integer("part", 0);
  if (type !== "snapshot" || parts === undefined || part === undefined) return undefined;
  if (parts > MAX_SNAPSHOT_PARTS || part >= parts) return undefined;
  return { type, version, part, parts, puts };
}

function readToProcess(reader: MessageReader): ToProcess | undefined {
  const type = reader.raw("type");
  if (type === "carry") return { type, payload: reader.raw("payload") };
  if (type === "again") {
    const members = reader.list("members", MAX_LISTED_SWARMS, readMember);
    return members && { type, members };
  }
  if (type === "ask") {
    const swarms = reader.list("rooms", MAX_LISTED_SWARMS, readSwarm);
    return swarms && { type, rooms: swarms };
  }
  const swarms = reader.list("rooms", MAX_LISTED_SWARMS, readSwarmVersion);
  if (type === "check") return swarms && { type, rooms: swarms };
  const at = reader.integer("at", 0);
  return type === "versions" && swarms && at !== undefined ? { type, at, rooms: swarms } : undefined;
}

function readSwarm(value: unknown): string | undefined {
  return typeof value === "string" && /^(r:[0-9a-f]{64}|w:[0-9a-f]{40})$/.test(value) ? value : undefined;
}

/** A peer id, or the name that its process has for a WebTorrent peer. */
function readPeer(value: unknown): string | undefined {
  return typeof value === "string" && value.length > 0 && value.length <= 64 ? value : undefined;
}

function readPut(value: unknown): Put | undefined {
  if (!Array.isArray(value)) return undefined;
  const [first, entry, isNews]: readonly unknown[] = value;
  const peer = readPeer(first);
  return peer === undefined ? undefined : { peer, entry, isNews: isNews === 1 };
}

function readMember(value: unknown): SwarmMember | undefined {
  if (!Array.isArray(value)) return undefined;
  const swarm = readSwarm(value[0]);
  const peer = readPeer(value[1]);
  return swarm === undefined || peer === undefined ? undefined : [swarm, peer];
}

function readSwarmVersion(value: unknown): SwarmVersion | undefined {
  if (!Array.isArray(value)) return undefined;
  const [first, version]: readonly unknown[] = value;
  const swarm = readSwarm(first);
  if (swarm === undefined || typeof version !== "number") return undefined;
  return Number.isSafeInteger(version) && version >= 0 ? [swarm, version] : undefined;
}

/** The fields of one JSON object. A method returns undefined for a field of another type or range. */
class MessageReader {
  readonly #fields: ReadonlyMap<string, unknown>;

  private constructor(value: object) {
    this.#fields = new Map<string, unknown>(Object.entries(value));
  }

  static parse(text: string): MessageReader | undefined {
    try {
      const value: unknown = JSON.parse(text);
      return typeof value === "object" && value !== null ? new MessageReader(value) : undefined;
    } catch {
      return undefined;
    }
  }

  raw(name: string): unknown {
    return this.#fields.get(name);
  }

  /** An integer of at least `min`. */
  integer(name: string, min: number): number | undefined {
    const value = this.raw(name);
    return typeof value === "number" && Number.isSafeInteger(value) && value >= min ? value : undefined;
  }

  /** Undefined also when a single item cannot be read. */
  list<Item>(
    name: string,
    maxLength: number,
    readItem: (value: unknown) => Item | undefined,
  ): Item[] | undefined {
    const value = this.raw(name);
    if (!Array.isArray(value) || value.length > maxLength) return undefined;
    const items: Item[] = [];
    for (const each of value) {
      const item = readItem(each);
      if (item === undefined) return undefined;
      items.push(item);
    }
    return items;
  }
}
