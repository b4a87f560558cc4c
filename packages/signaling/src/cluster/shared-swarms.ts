import { type ContentId, parseContentId, parsePeerId, RivuletError } from "@rivulet/sdk/protocol";
import type { Outgoing } from "../outgoing.ts";
import type { ClusterPort, Entry, ProcessId } from "../ports.ts";
import type { Directory, DirectoryNews } from "../rivulet/directory.ts";
import type { GuardedSwarms } from "../rivulet/guarded-swarms.ts";
import type { RivuletHandler } from "../rivulet/handler.ts";
import type { Introductions } from "../rivulet/introductions.ts";
import type { Codes } from "../services/codes/service.ts";
import type { RemoteMembers } from "../webtorrent/offers.ts";
import type { ClusterSwarms, OwnEntry, RemoteEntry } from "./own-swarms.ts";

/** What the keys of swarms begin with, by protocol; the content follows. */
const RIVULET = "r:";
const WEBTORRENT = "w:";

/** Passes the changes of Rivulet's swarms on to the other processes. */
export function rivuletNews(cluster: ClusterPort): DirectoryNews {
  return {
    opened: (content) => cluster.opened(RIVULET + content),
    emptied: (content) => cluster.emptied(RIVULET + content),
    put: (content, peer, entry) => cluster.put(RIVULET + content, peer, entry),
    gone: (content, peer) => cluster.gone(RIVULET + content, peer),
  };
}

export function webTorrentSwarm(hex: string): string {
  return WEBTORRENT + hex;
}

interface SharedSwarmsParts {
  readonly directory: Directory;
  readonly introductions: Introductions;
  readonly guarded: GuardedSwarms;
  readonly codes: Codes;
  readonly handler: RivuletHandler;
  readonly remoteMembers: RemoteMembers;
}

/** Passes messages of other processes on to the protocol whose swarm they are about. Invalid ones are ignored. */
export class SharedSwarms implements ClusterSwarms {
  readonly #parts: SharedSwarmsParts;

  constructor(parts: SharedSwarmsParts) {
    this.#parts = parts;
  }

  entries(swarm: string, now: number): readonly OwnEntry[] {
    const content = contentOf(swarm);
    return content === undefined
      ? this.#parts.remoteMembers.entries(hexOf(swarm))
      : this.#parts.directory.entries(content, now);
  }

  put(member: RemoteEntry): Outgoing[] {
    const { swarm, peer, entry, now } = member;
    const content = contentOf(swarm);
    if (content === undefined) {
      this.#parts.remoteMembers.put(member.process, hexOf(swarm), entry);
      return [];
    }
    const replaced = member.isNews
      ? ignoreInvalid(() => this.#parts.handler.movedElsewhere(parsePeerId(peer)))
      : undefined;
    this.#parts.directory.putElsewhere(member.process, content, { entry, now });
    return replaced ?? [];
  }

  gone(process: ProcessId, swarm: string, peer: string): void {
    const content = contentOf(swarm);
    if (content === undefined) this.#parts.remoteMembers.gone(process, hexOf(swarm), peer);
    else ignoreInvalid(() => this.#parts.directory.goneElsewhere(process, content, parsePeerId(peer)));
  }

  lost(process: ProcessId): void {
    this.#parts.directory.lostProcess(process);
    this.#parts.remoteMembers.lost(process);
  }

  carried(process: ProcessId, payload: unknown, now: number): Outgoing[] {
    if (typeof payload !== "object" || payload === null) return [];
    const entry: Entry = { ...payload };
    if (typeof entry.kind === "string" && entry.kind.startsWith("code-"))
      return this.#parts.codes.carried(process, entry, now);
    if (entry.kind === "vouch" || entry.kind === "vouched")
      return ignoreInvalid(() => this.#parts.guarded.carried(process, entry)) ?? [];
    const outgoing = ignoreInvalid(() =>
      entry.kind === "introduce" || entry.kind === "unknown"
        ? this.#parts.introductions.carried(process, entry)
        : this.#parts.remoteMembers.carried(process, entry, now),
    );
    return outgoing ?? [];
  }
}

/** Undefined for a swarm of another protocol. */
function contentOf(swarm: string): ContentId | undefined {
  if (!swarm.startsWith(RIVULET)) return undefined;
  return ignoreInvalid(() => parseContentId(swarm.slice(RIVULET.length)));
}

function hexOf(swarm: string): string {
  return swarm.startsWith(WEBTORRENT) ? swarm.slice(WEBTORRENT.length) : "";
}

function ignoreInvalid<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof RivuletError) return undefined;
    throw error;
  }
}
