import { attempt } from "../base/attempt.ts";
import { MIB } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import type { Random } from "../base/random.ts";
import type { Connection, ConnectionEvents } from "../engine/ports.ts";
import { nodeIdOf } from "../overlay/address.ts";
import type { NodeIo } from "../overlay/connections.ts";
import { type NodeParts, OverlayNode, TICK_MS } from "../overlay/node.ts";
import type { Dialler, Listener, NodeId, SuperPeerAddress } from "../overlay/ports.ts";
import { readNetworkFrame, writeNetworkFrame } from "../protocol/network-frame.ts";

export interface RunnerParts extends Omit<NodeParts, "superPeers"> {
  readonly endpoint: Dialler | Listener;
  readonly addresses: readonly SuperPeerAddress[];
  readonly now: () => number;
  readonly random: Random;
  /** Connections may have opened or closed. */
  readonly onChange: () => void;
  /** The dial of a super peer failed. Called once for each. */
  readonly onUnreachable: (error: RivuletError) => void;
}

/** A connection that buffers more than this is closed. */
const MAX_BUFFERED_BYTES = MIB;

/** Runs an overlay node on real connections and a real timer. */
export class OverlayRunner {
  readonly node: OverlayNode;
  readonly #parts: RunnerParts;
  readonly #connections = new Map<NodeId, Connection & { signal?(signal: object): void }>();
  /** Super peers that were reached, or reported. */
  readonly #settled = new Set<NodeId>();
  /** One super peer may have several, such as of IPv4 and IPv6: the one that was dialled longest ago comes first. */
  readonly #addresses: Set<SuperPeerAddress>;
  readonly #timer: ReturnType<typeof setInterval>;
  #isClosed = false;
  #hasMetOtherVersion = false;

  constructor(parts: RunnerParts) {
    const { endpoint, addresses } = parts;
    this.#parts = parts;
    this.#addresses = new Set(addresses);
    this.node = new OverlayNode(this.#io(), {
      ...parts,
      superPeers: addresses.map(nodeIdOf),
      onOtherVersion: () => this.#reportOtherVersion(),
    });
    if ("accept" in endpoint) endpoint.accept({ ...this.#events, onOpen: (one) => this.#accept(one) });
    this.#timer = setInterval(() => this.#tick(), TICK_MS);
    this.node.tick();
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.node.leave();
    for (const nodeId of [...this.#connections.keys()]) this.#replace(nodeId);
  }

  #reportOtherVersion(): void {
    if (this.#hasMetOtherVersion) return;
    this.#hasMetOtherVersion = true;
    const message =
      "A super peer speaks another protocol version. Update it and the scripts to the same release of Rivulet.";
    this.#parts.onUnreachable(new RivuletError("protocol-version", message));
  }

  #tick(): void {
    for (const [nodeId, { bufferedBytes }] of this.#connections)
      if (bufferedBytes > MAX_BUFFERED_BYTES) this.node.connections.end(nodeId);
    this.node.tick();
    this.#parts.onChange();
  }

  #io(): NodeIo {
    const { endpoint, now, random } = this.#parts;
    const events = this.#events;
    return {
      nodeId: endpoint.nodeId,
      now,
      random,
      enter: (nodeId) => {
        const address = [...this.#addresses].find((one) => nodeIdOf(one) === nodeId);
        if (!address || !("dial" in endpoint)) return;
        this.#addresses.delete(address);
        this.#addresses.add(address);
        this.#replace(nodeId, endpoint.dial(address, events));
      },
      connect: (peer, initiator) => this.#replace(peer, endpoint.connect({ peer, initiator, events })),
      signal: (nodeId, signal) => this.#connections.get(nodeId)?.signal?.(signal),
      send: (nodeId, frame) => void this.#connections.get(nodeId)?.send(writeNetworkFrame(frame)),
      disconnect: (nodeId) => this.#replace(nodeId),
    };
  }

  /** A connection that was closed reports nothing, so these are of the current one. */
  readonly #events: ConnectionEvents = {
    onOpen: ({ peer }) => {
      if (this.node.bootstrap.has(peer)) this.#settled.add(peer);
      this.node.opened(peer);
    },
    onFrame: ({ peer }, bytes) => {
      const frame = attempt(() => readNetworkFrame(bytes));
      if (frame) this.node.connections.receive(peer, frame);
      else this.node.connections.disconnect(peer, "violation");
    },
    onWritable: () => undefined,
    onSignal: ({ peer }, signal) => this.node.dials.signalled(peer, signal),
    onClose: ({ peer }, error) => {
      const isNews = error && this.node.bootstrap.isDialling(peer) && !this.#settled.has(peer);
      this.node.connections.end(peer);
      this.#parts.onChange();
      if (!isNews) return;
      this.#settled.add(peer);
      this.#parts.onUnreachable(error);
    },
  };

  /** A node that dials again has lost the connection that still seems open here. */
  #accept(connection: Connection): void {
    const { peer } = connection;
    if (this.#isClosed) return connection.close();
    if (this.#connections.has(peer)) this.node.connections.end(peer);
    this.#replace(peer, connection);
    this.node.opened(peer);
  }

  #replace(nodeId: NodeId, connection?: Connection): void {
    this.#connections.get(nodeId)?.close();
    if (connection) this.#connections.set(nodeId, connection);
    else this.#connections.delete(nodeId);
  }
}
