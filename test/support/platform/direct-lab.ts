import type { ConnectionEvents, Transport } from "#sdk/engine/ports.ts";
import type { Dialler, NodeId, SuperPeerAddress } from "#sdk/overlay/ports.ts";
import { openDialler } from "#sdk/platform/webrtc-direct/dialler.ts";
import { MAX_FRAME_BYTES } from "#sdk/protocol/limits.ts";

/* Runs in a page, as `directLab`. Each connection sends the largest frame, and ends up "echoed" or with its error. */

let dialler: Dialler;
let carried: ReturnType<Transport["connect"]>;
const signals: object[] = [];
let outcome: string | undefined;

function sending(settle: (outcome: string) => void): ConnectionEvents {
  return {
    onOpen: (connection) => connection.send(new Uint8Array(MAX_FRAME_BYTES)),
    onFrame(connection, frame) {
      connection.close();
      settle(frame.length === MAX_FRAME_BYTES ? "echoed" : "cut");
    },
    onWritable() {},
    onClose: (_, error) => settle(`${error?.code}: ${error?.message}`),
    onSignal: (_, signal) => signals.push(JSON.parse(JSON.stringify(signal))),
  };
}

/** With `relays` it uses nothing else. */
export async function open(relays?: RTCIceServer[]): Promise<NodeId> {
  dialler = await openDialler({
    iceServers: () => relays ?? [],
    iceTransportPolicy: relays ? "relay" : "all",
  });
  return dialler.nodeId;
}

export function dial(address: SuperPeerAddress): Promise<string> {
  return new Promise((resolve) => dialler.dial(address, sending(resolve)));
}

export function connect(peer: NodeId, initiator: boolean): void {
  carried?.close();
  outcome = undefined;
  signals.length = 0;
  const events = sending((settled) => {
    outcome = settled;
  });
  carried = dialler.connect({ peer, initiator, events });
}

/** Takes the other end's signals for the connection of `connect`, and returns this end's. */
export function exchange(theirs: readonly object[]): { signals: object[]; outcome: string | undefined } {
  for (const signal of theirs) carried.signal(signal);
  return { signals: signals.splice(0), outcome };
}
