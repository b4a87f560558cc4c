import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import { type GuardedSocket, SocketGuard } from "#signaling/admission/socket-guard.ts";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";
import { waitFor } from "../../support/wait-for.ts";

/** A socket that notes whether it was destroyed. */
class NotedSocket implements GuardedSocket {
  readonly remoteAddress: string;
  isDestroyed = false;
  close: () => void = () => {};

  constructor(remoteAddress: string) {
    this.remoteAddress = remoteAddress;
  }

  destroy(): void {
    this.isDestroyed = true;
  }

  on(_event: string, listener: () => void): void {
    this.close = listener;
  }
}

test("sockets of one address beyond its connections and some are closed, others are not, and none is remembered", () => {
  const guard = new SocketGuard({ maxConnections: 100, maxConnectionsPerAddress: 2 });
  const admitted = (address: string) => {
    const socket = new NotedSocket(address);
    guard.admit(socket);
    return socket;
  };
  const sockets = Array.from({ length: 19 }, () => admitted("192.0.2.1"));
  assert.deepEqual(sockets.map(({ isDestroyed }) => isDestroyed).lastIndexOf(false), 17);
  assert.equal(admitted("192.0.2.2").isDestroyed, false);
  sockets[0]?.close();
  assert.equal(admitted("192.0.2.1").isDestroyed, false);
  assert.equal(guard.addresses, 2);
});

test("one address that opens sockets and asks for nothing leaves the others theirs", async (t) => {
  const server = await runningServer(t, { maxConnectionsPerAddress: 1 });
  let closed = 0;
  const idle = Array.from({ length: 30 }, () => connect(server.port, "127.0.0.1"));
  for (const socket of idle) {
    socket.on("error", () => {});
    socket.on("close", () => {
      closed += 1;
    });
    socket.resume();
  }
  await waitFor(() => closed === 30 - 17);
  for (const socket of idle) socket.destroy();
});

for (const [whose, options] of [
  ["one address", { maxConnectionsPerAddress: 1 }],
  ["all", { maxConnections: 1, trustProxy: ["loopback"] }],
] as const) {
  test(`connections that are only kept for a next request make room when the sockets of ${whose} run out`, async (t) => {
    const server = await runningServer(t, options);
    const open = () => {
      const socket = connect(server.port, "127.0.0.1").on("error", () => {});
      t.after(() => socket.destroy());
      return socket.resume();
    };
    const kept = Array.from({ length: 3 }, open);
    let closed = 0;
    for (const socket of kept) {
      socket.on("close", () => {
        closed += 1;
      });
      socket.write("GET /healthz HTTP/1.1\r\nHost: signal.example\r\n\r\n");
      await once(socket, "data");
    }
    while (closed < kept.length) await once(open(), "connect");
    assert.equal((await fetch(httpUrl(server, "/healthz"))).status, 200);
  });
}

test("an address that is nearly full loses its own idle sockets, and no other's", () => {
  const guard = new SocketGuard({ maxConnections: 100, maxConnectionsPerAddress: 2 });
  const [idle, busy, foreign] = ["192.0.2.1", "192.0.2.1", "192.0.2.2"].map(
    (address) => new NotedSocket(address),
  );
  for (const socket of [idle, busy, foreign]) {
    guard.admit(socket ?? assert.fail());
    guard.idle(socket ?? assert.fail());
  }
  guard.busy(busy ?? assert.fail());
  for (let n = 0; n < 9; n++) guard.admit(new NotedSocket("192.0.2.1"));
  assert.deepEqual(
    [idle, busy, foreign].map((socket) => socket?.isDestroyed),
    [true, false, false],
  );
});

test("a server that is nearly full closes idle sockets, and none that waits for its first request", () => {
  const guard = new SocketGuard({ maxConnections: 1, maxConnectionsPerAddress: undefined });
  const idle = new NotedSocket("192.0.2.1");
  guard.admit(idle);
  guard.idle(idle);
  const fresh = Array.from({ length: 60 }, () => new NotedSocket("192.0.2.2"));
  for (const socket of fresh) guard.admit(socket);
  assert.deepEqual([idle.isDestroyed, fresh.some(({ isDestroyed }) => isDestroyed)], [true, false]);
});

test("with an origin map, an address's viewers have sockets for their requests too", async (t) => {
  const server = await runningServer(t, {
    maxConnectionsPerAddress: 10,
    originMap: ["https://cdn.example/=."],
  });
  const sockets = Array.from({ length: 30 }, () => connect(server.port, "127.0.0.1"));
  t.after(() => sockets.map((socket) => socket.destroy()));
  for (const _round of [1, 2])
    for (const socket of sockets) {
      socket.write("GET /healthz HTTP/1.1\r\nHost: signal.example\r\n\r\n");
      await once(socket, "data", { signal: AbortSignal.timeout(20_000) });
    }
});
