import assert from "node:assert/strict";
import { test } from "node:test";
import { gather, nothingGathered } from "#sdk/plugins/reachability/candidates.ts";
import { diagnose } from "#sdk/plugins/reachability/diagnosis.ts";

const line = (type: string, address: string) =>
  `candidate:1 1 udp 1677729535 ${address} 5000 typ ${type} generation 0`;
const HOST = line("host", "0f1e2d3c.local");
const HOME = [HOST, line("srflx", "203.0.113.1")];
const OTHER_HOME = [HOST, line("srflx", "203.0.113.2")];
const RELAY = line("relay", "198.51.100.1");
const STUN = ["stun:a.example"];
const TURN = ["turn:a.example"];

/** One side trickles its candidates, the other has them in its description. */
function dial(own: readonly string[], others: readonly string[]) {
  const [local, remote] = [nothingGathered(), nothingGathered()];
  for (const candidate of own) gather(local, { type: "candidate", candidate: { candidate } });
  gather(remote, { type: "answer", sdp: `v=0\r\n${others.map((one) => `a=${one}\r\n`).join("")}` });
  return { local, remote };
}

for (const [cause, when, urls, dials] of [
  ["no-stun", "no server is set", [], [dial([HOST], [HOST])]],
  ["webrtc-blocked", "the browser has no candidate", STUN, [dial([], HOME)]],
  ["stun-unreachable", "nobody has a public address", STUN, [dial([line("host", "192.168.1.2")], [HOST])]],
  ["udp-blocked", "only a peer has one", STUN, [dial([HOST], [HOST]), dial([HOST], HOME)]],
  ["peer-blocked", "only this side has one", STUN, [dial(HOME, [line("host", "100.64.0.1")])]],
  ["peer-blocked", "this side's host address is public", STUN, [dial([line("host", "203.0.113.1")], [])]],
  ["same-network", "both have the same", STUN, [dial(HOME, HOME)]],
  ["symmetric-nat", "a peer has another", STUN, [dial(HOME, HOME), dial(HOME, OTHER_HOME)]],
  ["turn-failed", "TURN gave no relay", TURN, [dial(HOME, OTHER_HOME)]],
  ["turn-failed", "the relays did not connect", TURN, [dial([RELAY], [RELAY])]],
  ["other", "the IP versions differ", STUN, [dial(HOME, [line("srflx", "2001:db8::1")])]],
] as const)
  test(`the cause is ${cause} when ${when}`, () =>
    assert.equal(diagnose(dials, { urls, relayOnly: false }), cause));

test("a page that may use relays only and has no candidate blames TURN, not the browser", () => {
  assert.equal(diagnose([dial([], HOME)], { urls: [], relayOnly: true }), "turn-failed");
});

test("malformed signals add nothing, and a flood of addresses is bounded", () => {
  const gathered = nothingGathered();
  for (const signal of [
    {},
    { sdp: 5 },
    { candidate: null },
    { candidate: "x" },
    { candidate: { candidate: {} } },
  ])
    gather(gathered, signal);
  assert.deepEqual(gathered, nothingGathered());
  gather(gathered, {
    sdp: Array.from({ length: 200 }, (_, n) => line("srflx", `203.0.113.${n}`)).join("\n"),
  });
  assert.equal(gathered.publicAddresses.size, 8);
});
