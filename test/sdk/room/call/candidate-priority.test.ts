import assert from "node:assert/strict";
import { test } from "node:test";
import { belowPeerReflexive } from "#sdk/room/call/candidate-priority.ts";

const priority = (candidate: string): number => Number(belowPeerReflexive(candidate).split(" ")[3]);
const LOWEST_PEER_REFLEXIVE = 110 * 2 ** 24;

test("host candidates keep their order, between peer-reflexive and server-reflexive ones", () => {
  const priorities = [
    LOWEST_PEER_REFLEXIVE,
    priority("candidate:1 1 UDP 2122252543 2001:db8::2 53461 typ host"),
    priority("candidate:0 1 UDP 2122187007 192.0.2.2 60718 typ host"),
    priority("candidate:2 1 TCP 2105524479 192.0.2.2 9 typ host tcptype active"),
    priority("candidate:3 1 UDP 1686052863 198.51.100.7 60718 typ srflx raddr 0.0.0.0 rport 0"),
  ];
  assert.deepEqual(
    priorities,
    [...priorities].sort((a, b) => b - a),
  );
});

test("only a host candidate's priority changes", () => {
  assert.equal(
    belowPeerReflexive("candidate:2113937151 1 udp 2113937151 a.local 36609 typ host generation 1"),
    "candidate:2113937151 1 udp 1828724479 a.local 36609 typ host generation 1",
  );
  for (const other of ["candidate:4 1 udp 41885439 203.0.113.5 3478 typ relay", "no candidate", ""])
    assert.equal(belowPeerReflexive(other), other);
});
