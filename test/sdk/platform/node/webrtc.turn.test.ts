import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { after, before, type TestContext, test } from "node:test";
import { parsePeerId } from "#sdk/base/ids.ts";
import type { Connection, ConnectionEvents } from "#sdk/engine/ports.ts";
import { loadWebRtc, type NodeWebRtc } from "#sdk/platform/node/webrtc.ts";
import type { SimplePeerConnection } from "#sdk/platform/webrtc/peer-connection.ts";
import { type SimplePeerOptions, SimplePeerTransport } from "#sdk/platform/webrtc/transport.ts";
import { endSoon } from "#test/support/end-soon.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { Coturn } from "../../../support/coturn.ts";
import { OWN_HOST } from "../../../support/own-host.ts";

let webRtc: NodeWebRtc;
let coturn: Coturn;

before(async () => {
  webRtc = await loadWebRtc();
  coturn = await Coturn.start("a secret that only the two servers know");
});
after(async () => {
  await webRtc?.close();
  await coturn?.dispose();
  endSoon();
});

/** As in draft-uberti-behave-turn-rest-00: with a colon in the name, and with `+` or `/` and `=` in the password. */
function credentials(): RTCIceServer {
  for (let attempt = 0; ; attempt++) {
    const username = `${Math.floor(Date.now() / 1000) + 3600}:somebody${attempt}`;
    const credential = createHmac("sha1", coturn.secret).update(username).digest("base64");
    if (/[+/].*=/.test(credential)) return { urls: coturn.url(), username, credential };
  }
}

interface Meeting {
  /** The first frame that arrived, and every signal by its sender. */
  readonly received: string;
  readonly sent: Readonly<Record<"a" | "b", string[]>>;
}

type End = Pick<SimplePeerOptions, "iceServers" | "iceTransportPolicy">;

/** Connects two peers in this process; `b` dials. `pass` may change their signals. */
async function meet({
  a,
  b,
  pass = (signal) => [signal],
  whileOpen,
}: {
  readonly a: End;
  readonly b: End;
  readonly pass?: (signal: object, from: "a" | "b") => readonly object[] | Promise<readonly object[]>;
  readonly whileOpen?: () => Promise<unknown>;
}): Promise<Meeting> {
  const { wrtc } = webRtc;
  const sent: Meeting["sent"] = { a: [], b: [] };
  const ends: { a?: Connection; b?: Connection } = {};
  const received = await new Promise<string>((resolve, reject) => {
    const events = (own: "a" | "b", other: "a" | "b"): ConnectionEvents => ({
      onOpen: (connection: Connection) => void connection.send(new TextEncoder().encode(`to ${other}`)),
      onFrame: (_, frame) => resolve(new TextDecoder().decode(frame)),
      onWritable: () => {},
      onClose: (_, error) => reject(error ?? new Error("It was closed.")),
      onSignal: async (_, signal) => {
        sent[own].push(JSON.stringify(signal));
        for (const one of await pass(signal, own))
          (ends[other] as SimplePeerConnection).signal(JSON.parse(JSON.stringify(one)));
      },
    });
    const peer = parsePeerId("0".repeat(32));
    const connect = (end: End, initiator: boolean, events: ConnectionEvents) =>
      new SimplePeerTransport({ ...end, wrtc }).connect({ peer, initiator, events });
    ends.a = connect(a, false, events("a", "b"));
    ends.b = connect(b, true, events("b", "a"));
  });
  await whileOpen?.();
  ends.a?.close();
  ends.b?.close();
  return { received, sent };
}

const kindsIn = (signals: readonly string[]) => [
  ...new Set(Array.from(signals.join("\n").matchAll(/ typ (\w+)/g), ([, kind]) => kind)),
];

for (const transport of ["udp", "tcp"] as const)
  test(`Node reaches Node through a TURN server over ${transport}, whose names and passwords have colons and slashes`, {
    timeout: 30_000,
  }, async () => {
    const iceServer = { ...credentials(), urls: coturn.url(transport) };
    const given = structuredClone(iceServer);
    const end: End = { iceServers: () => [iceServer], iceTransportPolicy: "relay" };
    const { received, sent } = await meet({ a: end, b: end });
    assert.match(received, /^to [ab]$/);
    assert.deepEqual(kindsIn([...sent.a, ...sent.b]), ["relay"]);
    assert.deepEqual(iceServer, given);
  });

test("a relayed connection belongs to the network of its TURN server, not to its local forwarder's", {
  timeout: 30_000,
}, async () => {
  const end: End = { iceServers: () => [credentials()], iceTransportPolicy: "relay" };
  const addresses = new Set<string>();
  const collect = () => {
    webRtc.drop((address) => !addresses.add(address));
    return addresses.size > 0;
  };
  await meet({ a: end, b: end, whileOpen: () => waitFor(collect) });
  assert.deepEqual([...addresses], [OWN_HOST]);
});

/** A socket that records its senders. */
async function listener(context: TestContext) {
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  context.after(() => socket.close());
  const senders = new Set<string>();
  const received = once(socket, "message");
  socket.on("message", (_, { address, port }) => senders.add(`${address} ${port}`));
  return { received, senders, at: `127.0.0.1 ${socket.address().port}`, port: socket.address().port };
}

test("with relays only nothing is sent to the addresses that the other end names, or to a STUN server", {
  timeout: 30_000,
}, async (context) => {
  const [stun, named, described, trickled] = [
    await listener(context),
    await listener(context),
    await listener(context),
    await listener(context),
  ];
  const relay = credentials();
  const { received, sent } = await meet({
    a: {
      iceServers: () => [{ urls: `stun:127.0.0.1:${stun.port}` }, relay],
      iceTransportPolicy: "relay",
    },
    b: { iceServers: () => [], iceTransportPolicy: "all" },
    pass: async (signal, from) => {
      const { sdp } = signal as { readonly sdp?: string };
      const candidate = ({ at }: { readonly at: string }, type = "host") =>
        `candidate:77 1 UDP 2122317823 ${at} typ ${type}`;
      if (from === "a") return [signal];
      // The real candidates come last, so that the others are tried.
      if (sdp === undefined) return Promise.all([described.received, trickled.received]).then(() => [signal]);
      const more = { candidate: candidate(trickled, "srflx raddr 0.0.0.0 rport 0"), sdpMid: "0" };
      const withLine = `${sdp}a=${candidate(described)}\r\na=${candidate({ at: `localhost ${named.port}` })}\r\n`;
      return [
        { ...signal, sdp: withLine },
        { type: "candidate", candidate: more },
      ];
    },
  });
  assert.match(received, /^to [ab]$/);
  assert.deepEqual(kindsIn(sent.a), ["relay"]);
  const [, relayed] = / UDP \d+ (\S+ \d+) typ relay/.exec(sent.a.join()) ?? [];
  assert.deepEqual([...stun.senders, ...named.senders], []);
  for (const { senders } of [described, trickled]) assert.deepEqual([...senders], [relayed]);
});

test("a TURN server is reached over TCP where a firewall blocks UDP, also without --relay", {
  timeout: 30_000,
}, async (context) => {
  // It stands before b, and only lets packets of the relay through.
  const firewall = createSocket("udp4").bind(0, "0.0.0.0");
  await once(firewall, "listening");
  context.after(() => firewall.close());
  let relay = "";
  let behind = "";
  firewall.on("message", (data, { address, port }) => {
    const to = { [relay]: behind, [behind]: relay }[`${address} ${port}`];
    const [ip, number] = to?.split(" ") ?? [];
    if (ip) firewall.send(data, Number(number), ip);
  });
  const [host] = new URL(coturn.url("tcp").replace("turn:", "http://")).host.split(":");
  const at = (ip: string, port: number) => `candidate:1 1 UDP 2122317823 ${ip} ${port} typ host`;
  const toCandidate = (candidate: string) => ({
    type: "candidate",
    candidate: { candidate, sdpMid: "0", sdpMLineIndex: 0 },
  });
  const { received } = await meet({
    a: { iceServers: () => [{ ...credentials(), urls: coturn.url("tcp") }], iceTransportPolicy: "all" },
    b: { iceServers: () => [], iceTransportPolicy: "all" },
    pass: (signal, from) => {
      const { sdp, candidate } = signal as { sdp?: string; candidate?: { candidate: string } };
      if (sdp !== undefined) return [{ ...signal, sdp: sdp.replace(/a=(candidate|end-of).*\r\n/g, "") }];
      const [, ip = "", port, kind] =
        / UDP \d+ ([\d.]+) (\d+) typ (\w+)/i.exec(candidate?.candidate ?? "") ?? [];
      if (from === "a" && kind === "relay") {
        relay = `${ip} ${port}`;
        return [toCandidate(at(`${host}`, firewall.address().port))];
      }
      if (from === "a" || ip !== host) return [];
      behind = `${ip} ${port}`;
      return [toCandidate(at(`${host}`, firewall.address().port))];
    },
  });
  assert.match(received, /^to [ab]$/);
});

test("closing a connection before its relay has responded releases the relay", {
  timeout: 30_000,
}, async () => {
  const { RTCPeerConnection } = webRtc.wrtc;
  const before = coturn.output.length;
  const connection = new RTCPeerConnection({ iceServers: [credentials()], iceTransportPolicy: "relay" });
  connection.close();
  const ended = /lifetime=0|delete: realm|refreshed[^\n]*lifetime=0/;
  while (!ended.test(coturn.output.slice(before))) await new Promise((resolve) => setTimeout(resolve, 20));
});

test("a connection with relays only fails immediately when the relay is gone", {
  timeout: 30_000,
}, async (context) => {
  const passing = await Coturn.start(coturn.secret);
  try {
    const iceServer = { ...credentials(), urls: passing.url("tcp") };
    const { RTCPeerConnection } = webRtc.wrtc;
    const connection = new RTCPeerConnection({ iceServers: [iceServer], iceTransportPolicy: "relay" });
    const changed = new Promise((resolve) => connection.addEventListener("connectionstatechange", resolve));
    // The relay's candidate shows that its answer has arrived. Listeners would get it only after a description.
    const { mock } = context.mock.method(connection, "dispatchEvent");
    await waitFor(() => mock.calls.some(({ arguments: [event] }) => event?.type === "icecandidate"));
    await passing.dispose();
    await changed;
    assert.equal(connection.connectionState, "failed");
    connection.close();
  } finally {
    await passing.dispose();
  }
});
