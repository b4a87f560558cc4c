import { createHash } from "node:crypto";
import {
  type AnnounceMessage,
  type ContentId,
  decodeTitle,
  type GuardInfo,
  guardedSwarmName,
  MAX_DURATION_MS,
  MAX_VOUCHED_SWARMS,
  type PeerId,
  parseContentId,
  parsePeerId,
  type Title,
  type VouchedMessage,
} from "@rivulet/sdk/protocol";
import { allows, allowsTitle, type Permissions } from "../admission/permissions.ts";
import { type Outgoing, send } from "../outgoing.ts";
import type { Entry, ProcessId } from "../ports.ts";
import type { SessionParts } from "./sessions.ts";

type Verdict = Pick<VouchedMessage, "swarms" | "expiresInMs">;

/**
 * Decides who may join a swarm, and tells a member of guarded swarms which of them another peer's token allows. A token
 * is known only to the process of its connection, so that one decides.
 */
export class GuardedSwarms {
  readonly #parts: SessionParts;

  constructor(parts: SessionParts) {
    this.#parts = parts;
  }

  /** Undefined on a server without tokens. */
  infoFor({ expiresAtMs }: Permissions): GuardInfo | undefined {
    if (expiresAtMs === undefined) return undefined;
    const leftMs = Math.floor(expiresAtMs - this.#parts.runtime.epochNow());
    return { expiresInMs: Math.max(0, Math.min(MAX_DURATION_MS, leftMs)) };
  }

  /** Why the token does not allow this announce; undefined when it does. */
  refusal(permissions: Permissions, { content, title }: AnnounceMessage): string | undefined {
    if (!title) {
      if (allows(permissions, content)) return undefined;
      const hint = permissions.streams ? ' Its "streams" claim applies to pages with `authHeaders`.' : "";
      return `The token does not allow this content.${hint}`;
    }
    if (swarmOf(title) !== content) return "The swarm's id is not that of its title.";
    return allowsTitle(permissions, title)
      ? undefined
      : `The token does not allow ${title.url.slice(0, MAX_QUOTED_LENGTH)}: the "streams" claim must be a list of http(s) URL prefixes, without wildcards, and have one of it.`;
  }

  vouch(requester: PeerId, peer: PeerId): Outgoing[] {
    const { directory, cluster } = this.#parts;
    const own = directory.contentsOf(requester);
    const member = own.map((content) => directory.member(peer, content)).find(Boolean);
    if (!member) return [];
    const titles = own
      .flatMap((content) => directory.member(requester, content)?.title ?? [])
      .slice(0, MAX_VOUCHED_SWARMS);
    if (member.home === undefined) return this.#respond(requester, peer, this.#judge(peer, titles));
    cluster.carry(member.home, { kind: "vouch", requester, peer, titles });
    return [];
  }

  /** A request or a verdict from another process. @throws RivuletError for an invalid one. */
  carried(home: ProcessId, { kind, titles, swarms, expiresInMs, ...ids }: Entry): Outgoing[] {
    const requester = parsePeerId(ids.requester);
    const peer = parsePeerId(ids.peer);
    if (kind === "vouch" && Array.isArray(titles)) {
      const verdict = this.#judge(peer, titles.map(decodeTitle));
      if (verdict) this.#parts.cluster.carry(home, { kind: "vouched", requester, peer, ...verdict });
    }
    if (kind !== "vouched" || !Array.isArray(swarms) || typeof expiresInMs !== "number") return [];
    return this.#respond(requester, peer, {
      swarms: swarms.map((swarm) => parseContentId(swarm)),
      expiresInMs,
    });
  }

  #judge(peer: PeerId, titles: readonly Title[]): Verdict | undefined {
    const { sessions } = this.#parts;
    const connection = sessions.connectionOf(peer);
    const permissions = connection === undefined ? undefined : sessions.get(connection)?.caller.permissions;
    const info = permissions && this.infoFor(permissions);
    return (
      info && { ...info, swarms: titles.filter((title) => allowsTitle(permissions, title)).map(swarmOf) }
    );
  }

  #respond(requester: PeerId, peer: PeerId, verdict: Verdict | undefined): Outgoing[] {
    const connection = this.#parts.sessions.connectionOf(requester);
    return verdict && connection !== undefined ? send(connection, { type: "vouched", peer, ...verdict }) : [];
  }
}

/** An error's message has at most 1,024 characters. */
const MAX_QUOTED_LENGTH = 512;

function swarmOf(title: Title): ContentId {
  return parseContentId(createHash("sha256").update(guardedSwarmName(title)).digest("hex"));
}
