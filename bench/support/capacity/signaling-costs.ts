import { createSocket } from "node:dgram";
import { once } from "node:events";
import { SIGNAL_VERSION, seededRandom } from "@rivulet/sdk/protocol";
import { freePort } from "../../../test/support/free-port.ts";
import { contentNo, identity } from "../../../test/support/signaling/identities.ts";
import { bindingRequest } from "../../../test/support/signaling/stun-client.ts";
import { TestClient } from "../../../test/support/signaling/test-client.ts";
import { NO_LIMITS, startServer } from "../signaling/servers.ts";
import { CONCURRENCY, cpuPerCall } from "./cpu-per-call.ts";
import { addressNo, announceOf, signalsOf } from "./viewer-messages.ts";

const WARM_UP_VIEWERS = 2000;
const VIEWERS = 10_000;
const STUN_REQUESTS = 100_000;
const UNLIMITED = "10000000";

/** Of the built server, with real sockets and without TLS. Times are its CPU time. */
export interface SignalingCosts {
  /** The WebSocket upgrade and `hello`. */
  readonly connectUs: number;
  readonly announceUs: number;
  /** Relaying all signals of one dial. */
  readonly dialUs: number;
  readonly pingUs: number;
  /** Resident memory, with all its swarms. */
  readonly bytesPerViewer: number;
}

export async function measureSignaling(swarms: number, signalsPerDial: number): Promise<SignalingCosts> {
  const server = await startServer("rivulet", { flags: [...NO_LIMITS, "--trust-proxy", "loopback"] });
  const clients: TestClient[] = [];
  const clientNo = (n: number) => clients[n % VIEWERS] as TestClient;
  const random = seededRandom(1);
  const connect = async (n: number) => {
    const client = await TestClient.connect(`ws://127.0.0.1:${server.port}`, {
      origin: "https://www.example",
      headers: { "x-forwarded-for": addressNo(n) },
    });
    clients[n] = client;
    client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n + 1), policy: true });
    await client.next("welcome");
  };
  const announce = async (n: number) => {
    for (let swarm = 0; swarm < swarms; swarm++) {
      clientNo(n).send(announceOf(contentNo(swarm), random));
      await clientNo(n).next("peers");
    }
  };
  // Signals go one by one, as with trickle ICE.
  const signal = async (type: "offer" | "answer", from: number, to: number) => {
    const about = { to: identity(to + 1).peer, content: contentNo(0), signalsPerDial };
    for (const message of signalsOf(type, about)) {
      clientNo(from).send(message);
      await clientNo(to).next("introduce");
    }
  };
  try {
    const { pid } = server;
    await cpuPerCall(pid, WARM_UP_VIEWERS, (n) => connect(n).then(() => announce(n)));
    const before = await server.memory();
    const added = VIEWERS - WARM_UP_VIEWERS;
    const connectUs = await cpuPerCall(pid, added, (n) => connect(WARM_UP_VIEWERS + n));
    const announcesUs = await cpuPerCall(pid, VIEWERS, announce);
    const after = await server.memory();
    const dialUs = await cpuPerCall(pid, VIEWERS / 2, async (n) => {
      await signal("offer", 2 * n, 2 * n + 1);
      await signal("answer", 2 * n + 1, 2 * n);
    });
    const pingUs = await cpuPerCall(pid, 3 * VIEWERS, (n) => {
      clientNo(n).send({ type: "ping" });
      return clientNo(n).next("pong");
    });
    const bytesPerViewer = Math.round((after.rssBytes - before.rssBytes) / added);
    return { connectUs, announceUs: Math.round(announcesUs / swarms), dialUs, pingUs, bytesPerViewer };
  } finally {
    for (const client of clients) client?.socket.terminate();
    await server.kill();
  }
}

/** The built server's CPU time for a STUN binding request, µs. */
export async function measureStun(): Promise<number> {
  const port = await freePort();
  const server = await startServer("rivulet", {
    flags: [
      ...["--stun-port", String(port), "--stun-listen", "127.0.0.1"],
      ...["--stun-rate", UNLIMITED, "--stun-address-rate", UNLIMITED],
    ],
  });
  const sockets = Array.from({ length: CONCURRENCY }, () => createSocket("udp4"));
  const request = bindingRequest();
  try {
    return await cpuPerCall(server.pid, STUN_REQUESTS, (_, lane) => {
      const socket = sockets[lane] as (typeof sockets)[number];
      socket.send(request, port, "127.0.0.1");
      return once(socket, "message", { signal: AbortSignal.timeout(20_000) });
    });
  } finally {
    for (const socket of sockets) socket.close();
    await server.kill();
  }
}
