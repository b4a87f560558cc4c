import { type ClientMessage, encodeClientMessage, type Random } from "@rivulet/sdk/protocol";
import { EVERYTHING } from "#signaling/admission/permissions.ts";
import type { Cluster } from "#signaling/cluster/cluster.ts";
import { MemoryHub } from "#signaling/cluster/memory.ts";
import type { SignalingOptions } from "#signaling/config/assemble.ts";
import { type Core, createCore } from "#signaling/core.ts";
import type { ConnectionId, Outgoing } from "#signaling/outgoing.ts";
import { nodeRuntime } from "#signaling/ports.ts";

/** The server's own protocol handler, directory and cluster, in virtual time and without sockets. */
export class SimulatedProcess {
  readonly cluster: Cluster;
  readonly rivulet: Core["rivulet"];
  readonly #now: () => number;

  constructor(options: SignalingOptions, clock: { readonly now: () => number; readonly random: Random }) {
    const runtime = { ...nodeRuntime("silent"), ...clock };
    this.#now = clock.now;
    // The backplane is never connected: the simulation performs the cluster's effects.
    const { cluster, rivulet } = createCore(options, runtime, new MemoryHub().connect);
    this.cluster = cluster as Cluster;
    this.rivulet = rivulet;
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
