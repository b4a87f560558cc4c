import { type ClientMessage, encodeClientMessage, type Random } from "@rivulet/sdk/protocol";
import { EVERYTHING } from "#signaling/admission/permissions.ts";
import { Cluster } from "#signaling/cluster/cluster.ts";
import { SharedSwarms } from "#signaling/cluster/shared-swarms.ts";
import type { SignalingOptions } from "#signaling/config/assemble.ts";
import { Counts } from "#signaling/monitoring/counts.ts";
import type { ConnectionId, Outgoing } from "#signaling/outgoing.ts";
import { nodeRuntime } from "#signaling/ports.ts";
import { createRivulet, createWebTorrent } from "#signaling/server.ts";
import { Policies } from "#signaling/services/policy/service.ts";
import { SiteGroups } from "#signaling/services/site-groups/service.ts";

/** The server's own protocol handler, directory and cluster, in virtual time and without sockets. */
export class SimulatedProcess {
  readonly cluster: Cluster;
  readonly rivulet: ReturnType<typeof createRivulet>;
  readonly #now: () => number;

  constructor(options: SignalingOptions, clock: { readonly now: () => number; readonly random: Random }) {
    const runtime = { ...nodeRuntime("silent"), ...clock };
    this.#now = clock.now;
    this.cluster = new Cluster(
      { id: runtime.processId, prefix: options.redisPrefix },
      {
        entries: (swarm, now) => swarms.entries(swarm, now),
        put: (member) => swarms.put(member),
        gone: (process, swarm, peer) => swarms.gone(process, swarm, peer),
        lost: (process) => swarms.lost(process),
        carried: (process, payload, now) => swarms.carried(process, payload, now),
      },
    );
    const policies = new Policies(options, runtime.logger);
    const siteGroups = new SiteGroups(options, runtime.logger);
    const parts = { options, runtime, counts: new Counts(), policies, siteGroups, cluster: this.cluster };
    this.rivulet = createRivulet(parts);
    const { remoteMembers } = createWebTorrent(parts);
    const swarms: SharedSwarms = new SharedSwarms({ ...this.rivulet, remoteMembers });
  }

  open(connection: ConnectionId, address: string): void {
    const group = address.split(".", 2).join(".");
    this.rivulet.handler.open(connection, {
      address,
      group,
      site: "https://www.example",
      permissions: EVERYTHING,
    });
  }

  receive(connection: ConnectionId, message: ClientMessage): Outgoing[] {
    const data = Buffer.from(encodeClientMessage(message));
    return this.rivulet.handler.receive(connection, { data, isBinary: false }, this.#now());
  }
}
