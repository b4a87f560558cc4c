import assert from "node:assert/strict";
import { test } from "node:test";
import { liveness, readiness } from "#signaling/monitoring/health.ts";
import { figures } from "../../support/signaling/figures.ts";

const readinessOf = ({ draining = false, connections = 5, backplane = "none" }) => {
  const cluster =
    backplane === "none" ? undefined : { isUp: backplane === "up", processes: 1, received: 0, published: 0 };
  const { status, body } = readiness(figures({ draining, maxConnections: 10, cluster }), connections);
  return [status, body.status];
};

test("a server that serves is ready, with its backplane or without one", () => {
  assert.deepEqual(readinessOf({}), [200, "ready"]);
  assert.deepEqual(readinessOf({ backplane: "up" }), [200, "ready"]);
});

test("once it stops, nobody is to be sent to it", () => {
  assert.deepEqual(readinessOf({ draining: true }), [503, "draining"]);
});

test("a full server says so, and takes clients again as soon as one has gone", () => {
  assert.deepEqual(readinessOf({ connections: 10 }), [503, "full"]);
  assert.deepEqual(readinessOf({ connections: 9 }), [200, "ready"]);
});

test("without its backplane a server is degraded, and still ready", () => {
  assert.deepEqual(readinessOf({ backplane: "down" }), [200, "degraded"]);
  assert.deepEqual(readinessOf({ backplane: "down", connections: 10 }), [503, "full"]);
});

test("a process that responds is alive", () => {
  assert.deepEqual(liveness({ connections: 3 }), { status: 200, body: { status: "ok", connections: 3 } });
});
