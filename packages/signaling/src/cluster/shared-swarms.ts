import { type ContentId, parsePeerId, RivuletError } from "@rivulet/sdk/protocol";
import type { Logger } from "../monitoring/logger.ts";
import type { Outgoing } from "../outgoing.ts";
import { type Entry, type ProcessId, SWARM_PREFIX } from "../ports.ts";
import type { RivuletHandler, RivuletParts } from "../rivulet/handler.ts";
import type { ProtocolParts, Services } from "../service.ts";
import type { TrackerParts } from "../webtorrent/handler.ts";
import { type BinaryId, bytesOfHex } from "../webtorrent/messages.ts";
import type { ClusterSwarms, OwnEntry, RemoteEntry } from "./own-swarms.ts";

export interface SharedSwarmsParts {
  readonly rivulet: Omit<RivuletParts, keyof ProtocolParts> & { readonly handler: RivuletHandler };
  readonly webTorrent: Omit<TrackerParts, keyof ProtocolParts>;
  readonly services: Services;
}

/** Passes messages of other processes on to the protocol or the service that they are for. */
export class SharedSwarms implements ClusterSwarms {
  /** A function, because the protocols are created after the cluster that they need. */
  readonly #parts: () => SharedSwarmsParts;
  readonly #logger: Logger;

  constructor(parts: () => SharedSwarmsParts, logger: Logger) {
    this.#parts = parts;
    this.#logger = logger;
  }

  entries(swarm: string, now: number): readonly OwnEntry[] {
    const { rivulet, webTorrent } = this.#parts();
    const content = contentOf(swarm);
    return content ? rivulet.directory.entries(content, now) : webTorrent.swarms.entries(infoHashOf(swarm));
  }

  put({ process, swarm, peer, entry, isNews, now }: RemoteEntry): Outgoing[] {
    return this.#attempt(({ rivulet, webTorrent }) => {
      const content = contentOf(swarm);
      const replaced = content && isNews ? rivulet.handler.movedElsewhere(parsePeerId(peer)) : [];
      if (content) rivulet.directory.putElsewhere(process, content, { entry, now });
      else webTorrent.swarms.putElsewhere(infoHashOf(swarm), process, Object(entry));
      return replaced;
    });
  }

  gone(process: ProcessId, swarm: string, peer: string): void {
    const { rivulet, webTorrent } = this.#parts();
    const content = contentOf(swarm);
    if (content) rivulet.directory.goneElsewhere(process, content, peer);
    else webTorrent.swarms.goneElsewhere(infoHashOf(swarm), process, Number(peer));
  }

  lost(process: ProcessId): void {
    const { rivulet, webTorrent } = this.#parts();
    rivulet.directory.lostProcess(process);
    webTorrent.swarms.lostProcess(process);
  }

  carried(process: ProcessId, payload: unknown, now: number): Outgoing[] {
    const entry: Entry = Object(payload);
    const { kind } = entry;
    return this.#attempt(({ rivulet, webTorrent, services }) => {
      if (kind === "introduce" || kind === "unknown") return rivulet.introductions.carried(process, entry);
      if (kind === "offer" || kind === "answer") return webTorrent.offers.carried(process, entry, now);
      if (kind === "vouch" || kind === "vouched") return rivulet.guarded.carried(process, entry);
      return services.first((service) => service.carried?.(process, entry, now)) ?? [];
    });
  }

  /** An invalid message is ignored. Any other exception is logged, and harms nobody here. */
  #attempt(decide: (parts: SharedSwarmsParts) => Outgoing[]): Outgoing[] {
    try {
      return decide(this.#parts());
    } catch (error) {
      if (!(error instanceof RivuletError))
        this.#logger.error({ error }, "Failed to handle a cluster message.");
      return [];
    }
  }
}

/** Undefined for a WebTorrent swarm. The cluster passes only keys that this process has made. */
function contentOf(swarm: string): ContentId | undefined {
  const prefix = SWARM_PREFIX.rivulet;
  return swarm.startsWith(prefix) ? (swarm.slice(prefix.length) as ContentId) : undefined;
}

function infoHashOf(swarm: string): BinaryId {
  return bytesOfHex(swarm.slice(SWARM_PREFIX.webtorrent.length));
}
