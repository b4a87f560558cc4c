import assert from "node:assert/strict";
import { test } from "node:test";
import { Emitter } from "#sdk/base/emitter.ts";
import type { NatFinding } from "#sdk/platform/webrtc/nat-probe.ts";
import { nat as plugin } from "#sdk/plugins/reachability/nat-plugin.ts";
import type { NatKind } from "#sdk/protocol/signaling/nat.ts";
import { discoveryStage } from "#test/support/client/discovery-stage.ts";
import { memoryStorage } from "#test/support/client/memory-storage.ts";
import { contentNo, dialNo, identity } from "../../../support/signaling/identities.ts";

const swarm = contentNo(1);
const URLS = ["stun:a.example:3478", "stun:a.example:3479"];

interface Given {
  readonly remembered?: NatKind;
  readonly hasOwnServers?: boolean;
  readonly mayProbe?: boolean;
  readonly hasAltPort?: boolean;
}

/** A page that has been welcomed, and has announced. */
function stage({ remembered, hasOwnServers = false, mayProbe = true, hasAltPort = true }: Given = {}) {
  const storage = memoryStorage(remembered && { nat: `${remembered} ${Date.now()}` });
  const state = {
    admits: true,
    get stored() {
      return storage.read("nat")?.split(" ")[0];
    },
  };
  const probes: { readonly signal: AbortSignal; resolve(finding: NatFinding): void }[] = [];
  const announced: (NatKind | undefined)[] = [];
  const policyChanges = new Emitter<{ change: undefined }>();
  const ignore = () => undefined;
  const context = {
    options: { iceServers: hasOwnServers ? [{ urls: URLS }] : [] },
    conditions: { relayOnly: !mayProbe },
    environment: {
      probeNat: (_: unknown, signal: AbortSignal) =>
        new Promise((resolve) => probes.push({ signal, resolve })),
    },
    signalingStorage: storage,
    debug: { write: ignore },
    statsChanged: ignore,
  };
  const { tracker, server, hooks } = discoveryStage(
    (discovery) => plugin.setUp?.({ ...context, discovery } as never),
    { announce: (_, { nat }) => announced.push(nat) },
  );
  const policy = {
    admits: () => state.admits,
    onChange: (listener: () => void) => policyChanges.on("change", listener),
  };
  hooks.onStart?.({ parts: { policy } } as never);
  hooks.onNatProbeUrls?.(hasAltPort ? URLS : undefined);
  const announce = () => tracker.announce(swarm, { want: 8, complete: false });
  const respond = (members = 2) => server.onPeers(swarm, [], 1000, members);
  announce();
  return {
    ...{ nat: hooks.nat, hooks, state, probes, announced, tracker, server, announce, respond },
    forbid: () => {
      state.admits = false;
      policyChanges.emit("change", undefined);
    },
    find: async (finding: NatFinding) => {
      respond();
      probes.at(-1)?.resolve(finding);
      await Promise.resolve();
    },
  };
}

test("a page announces without waiting, and probes once, when it is no longer alone", () => {
  const { announced, probes, respond } = stage();
  respond(1);
  assert.deepEqual([announced, probes.length], [[undefined], 0]);
  respond();
  respond();
  assert.equal(probes.length, 1);
});

test("a page that waits alone probes when it gets an offer", () => {
  const { server, probes } = stage();
  server.onIntroduction({
    from: identity(1).peer,
    content: swarm,
    dial: dialNo(1),
    signal: { type: "offer" },
  });
  assert.equal(probes.length, 1);
});

test("a relay-only page, and one whose server has one STUN port, neither probe nor use a remembered kind", () => {
  for (const given of [{ mayProbe: false }, { hasAltPort: false }]) {
    const { announced, probes, respond } = stage({ ...given, remembered: "symmetric" });
    respond();
    assert.deepEqual([announced, probes], [[undefined], []]);
  }
});

test("a policy that forbids connections prevents the probe, and ends one; so does closing", async () => {
  const forbidden = stage();
  forbidden.forbid();
  forbidden.respond();
  assert.deepEqual(forbidden.probes, []);
  for (const end of ["policy", "close"]) {
    const { respond, forbid, tracker, probes, state } = stage({ remembered: "cone" });
    respond();
    if (end === "policy") forbid();
    else tracker.close();
    probes[0]?.resolve("unclear");
    await Promise.resolve();
    assert.deepEqual([probes[0]?.signal.aborted, state.stored], [true, "cone"]);
  }
});

test("a symmetric NAT is announced immediately, a cone with the next announce; both are remembered", async () => {
  for (const [kind, expected] of [
    ["symmetric", [undefined, "symmetric", "symmetric"]],
    ["cone", [undefined, "cone"]],
  ] as const) {
    const { find, announce, announced, state } = stage();
    await find(kind);
    announce();
    assert.deepEqual([announced, state.stored], [expected, kind]);
  }
});

test("a swarm that was left is not announced again", async () => {
  const { find, tracker, announced } = stage();
  tracker.leave(swarm);
  await find("symmetric");
  assert.deepEqual(announced, [undefined]);
});

test("a remembered kind is in the first announce, until the probe corrects it", async () => {
  for (const finding of ["cone", "unclear", "silent"] as const) {
    const { find, announced } = stage({ remembered: "symmetric" });
    await find(finding);
    assert.deepEqual(announced, ["symmetric", finding === "cone" ? "cone" : undefined]);
  }
});

test("silence means blocked only if peers reach STUN, and only until a peer connects", async () => {
  const { find, hooks, nat, announced } = stage();
  await find("silent");
  hooks.onUnreachable?.("stun-unreachable");
  assert.equal(nat?.kind, undefined);
  hooks.onUnreachable?.("udp-blocked");
  hooks.onEvent?.({ type: "peer-connected" } as never);
  assert.deepEqual(announced, [undefined, "blocked", undefined]);
});

test("a page with ICE servers of its own learns its kind, and keeps it from the server", async () => {
  const { find, announce, announced, nat } = stage({ hasOwnServers: true });
  await find("symmetric");
  announce();
  assert.deepEqual([nat?.kind, announced], ["symmetric", [undefined, undefined]]);
});

test("after a lost connection only a kind that hides peers is probed again", async () => {
  for (const kind of ["cone", "symmetric"] as const) {
    const { find, server, probes, nat } = stage();
    await find(kind);
    server.onDown();
    await find("cone");
    assert.deepEqual([probes.length, nat?.kind], [kind === "cone" ? 1 : 2, "cone"]);
  }
});
