import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { WebSocket } from "ws";
import { fromBase64Url, toBase64Url } from "#sdk/base/bytes.ts";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { readCode } from "#sdk/share/code/code-text.ts";
import { giveLink, takeLink } from "#sdk/share/code/exchange.ts";
import { FakeServer, FakeTimers } from "#test/support/platform/tracker-fakes.ts";
import { Relay } from "#test/support/relay.ts";
import { LINK, misheard, offer, PLATFORM, redeem, TOKEN } from "#test/support/share/code-stage.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";
import { waitFor } from "#test/support/wait-for.ts";

test("a code gives the link to one receiver, and to no second", async (t) => {
  const { url } = await runningServer(t);
  const { code, done } = await offer({ url });
  assert.match(code, /^\d{1,3}-[a-z]+-[a-z]+$/);
  assert.equal(await redeem({ url }, ` ${code.toUpperCase().replaceAll("-", " ")} `), LINK);
  await done;
  await assert.rejects(redeem({ url }, code), { code: "code-unknown" });
});

test("one wrong guess ends the code, and both sides are told", async (t) => {
  const { url } = await runningServer(t);
  const { code, done } = await offer({ url });
  await assert.rejects(redeem({ url }, misheard(code)), { code: "code-wrong" });
  await assert.rejects(done, { code: "code-wrong" });
  await assert.rejects(redeem({ url }, code), { code: "code-unknown" });
});

test("neither a typo nor a guess over the rate limit uses up the code", async (t) => {
  let now = 0;
  const server = await runningServer(t, { codeGuessesPerMinute: 1, codesPerMinute: 1 }, { now: () => now });
  const { url } = server;
  const { code } = await offer({ url });
  await assert.rejects(offer({ url }), { code: "code-rate-limited", message: /made/ });
  await assert.rejects(redeem({ url }, `${code}q`), { code: "bad-code" });
  await assert.rejects(redeem({ url }, `1000${code}`), { code: "code-unknown" });
  await assert.rejects(redeem({ url }, code), { code: "code-rate-limited", message: /tried/ });
  now += 60_000;
  assert.equal(await redeem({ url }, code), LINK);
  const metrics = await (await fetch(httpUrl(server, "/metrics"))).text();
  for (const name of ["codes_opened_total", "codes_paired_total", 'refusals_total{code="too-many-guesses"}'])
    assert.ok(metrics.includes(`\nrivulet_${name} 1\n`), name);
});

test("a cancelled code leads nowhere", async (t) => {
  const server = await runningServer(t);
  const { code, done, cancel } = await offer({ url: server.url });
  cancel();
  await assert.rejects(done, { code: "aborted" });
  await waitFor(() => server.stats().connections === 0);
  await assert.rejects(redeem({ url: server.url }, code), { code: "code-unknown" });
});

test("the server sees neither the words, nor the link, nor its length", async (t) => {
  const { url } = await runningServer(t);
  const traffic = async (link: string): Promise<number[]> => {
    const sent: Record<string, string>[] = [];
    class Recorded extends WebSocket {
      override send(text: string): void {
        sent.push(JSON.parse(text));
        super.send(text);
      }
    }
    const { code } = await offer({ url, WebSocket: Recorded }, link);
    assert.equal(await redeem({ url, WebSocket: Recorded }, code), link);
    const ofCodes = sent.filter(({ type }) => type !== "hello");
    assert.deepEqual(
      ofCodes.map((message) => Object.keys(message).join()),
      ["type", "type,number,data", "type,data", "type,data", "type,data"],
    );
    const payloads = ofCodes.flatMap(({ data }) => (data ? Buffer.from(data, "base64url") : []));
    const { words } = readCode(code);
    for (const secret of [words.join("-"), TOKEN, Buffer.from(TOKEN, "base64url"), "share.example"])
      assert.ok(!Buffer.concat(payloads).includes(secret));
    return payloads.map(({ length }) => length);
  };
  for (const link of [LINK, TOKEN]) assert.deepEqual(await traffic(link), [65, 65, 32, 32 + 2048 + 16]);
});

test("a code outlasts the loss of its sender's connection", async (t) => {
  const server = await runningServer(t);
  const relay = await Relay.open(server.port);
  t.after(() => relay.cut());
  const timers = new FakeTimers();
  const { code, done } = await offer({ url: `ws://127.0.0.1:${relay.port}`, startTimer: timers.start });
  await relay.cut();
  await relay.mend();
  await fire(timers, 2000);
  const opened = async (): Promise<string> => (await fetch(httpUrl(server, "/metrics"))).text();
  await waitFor(async () => (await opened()).includes("\nrivulet_codes_opened_total 2\n"));
  assert.equal(await redeem({ url: server.url }, code), LINK);
  await done;
  assert.equal(timers.pending.size, 0);
});

test("codes need the server's access token, and a page of an allowed origin", async (t) => {
  const { url } = await runningServer(t, {
    tokenSecret: TOKEN_SECRET,
    allowOrigins: ["https://share.example"],
  });
  const from = (origin: string): typeof PLATFORM.WebSocket =>
    class extends WebSocket {
      constructor(address: string) {
        super(address, { origin });
      }
    };
  const token = await signedToken({});
  const { code } = await offer({ url, token, WebSocket: from("https://share.example") });
  await assert.rejects(redeem({ url }, code), { code: "signaling-refused", message: /token-missing/ });
  await assert.rejects(redeem({ url, token, WebSocket: from("https://other.example") }, code), {
    code: "connection-failed",
  });
  assert.equal(await redeem({ url, token }, code), LINK);
});

test("a server without codes is sent nothing new, and yields one clear error", async (t) => {
  const released = await FakeServer.start(t);
  for (const [at, begin] of [offer, (client: { url: string }) => redeem(client, "7 amber tiger")].entries()) {
    const attempt = begin({ url: released.url });
    assert.equal((await released.received(at + 1)).type, "hello");
    released.welcome();
    await assert.rejects(attempt, { code: "codes-unavailable", message: /Use the link/ });
  }
  const { url } = await runningServer(t, { codesPerMinute: 0 });
  await assert.rejects(offer({ url }), { code: "codes-unavailable" });
});

test("a link that is none, or too long, gets no code", async () => {
  for (const link of ["https://share.example/", `https://share.example/${"a".repeat(2048)}#${TOKEN}`])
    await assert.rejects(offer({ url: "ws://127.0.0.1:0" }, link), { code: "bad-link" });
});

async function fire(timers: FakeTimers, delayMs: number): Promise<void> {
  const timer = await waitFor(() => [...timers.pending.values()].find((one) => one.delayMs === delayMs));
  timer?.callback();
}

/** A server that the test plays, and that has welcomed one client. `channel` exchanges data with that client. */
async function playServer(t: TestContext) {
  const server = await FakeServer.start(t);
  let read = 1;
  const channel = {
    send: (bytes: Uint8Array): void => server.send({ type: "code-data", data: toBase64Url(bytes) }),
    receive: async (): Promise<Uint8Array> => {
      const message = await server.received(++read);
      return fromBase64Url("data" in message ? message.data : "") ?? assert.fail();
    },
  };
  const welcome = async (): Promise<Uint8Array> => {
    await server.received(1);
    server.send({ type: "welcome", version: SIGNAL_VERSION, heartbeatMs: 30_000, codes: true });
    return channel.receive();
  };
  return { server, channel, welcome };
}

/** A sender whose server grants a day, and enforces nothing. */
async function offerAtLaxServer(t: TestContext) {
  const { server, channel, welcome } = await playServer(t);
  const timers = new FakeTimers();
  const clock = { now: 0 };
  const opening = offer({ url: server.url, startTimer: timers.start, epochNow: () => clock.now });
  await welcome();
  server.send({ type: "code-opened", number: 7, expiresInMs: 86_400_000 });
  const offered = await opening;
  const guess = (code: string): Promise<string> =>
    takeLink({ code: readCode(code), channel, randomBytes: PLATFORM.randomBytes });
  /** What the sender sends from now until it disconnects. */
  const rest = (): Promise<string[]> => {
    const texts: string[] = [];
    server.socket.on("message", (data) => texts.push(String(data)));
    return new Promise((resolve) => server.socket.once("close", () => resolve(texts)));
  };
  return { ...offered, server, channel, timers, clock, guess, rest };
}

test("the sender itself ends the code after one guess, and sends nothing that could test another", async (t) => {
  const { code, done, guess, rest, timers } = await offerAtLaxServer(t);
  const sent = rest();
  await assert.rejects(guess(misheard(code)), { code: "code-wrong" });
  void guess(code);
  await assert.rejects(done, { code: "code-wrong" });
  assert.deepEqual(
    (await sent).map((text) => fromBase64Url(JSON.parse(text).data)?.length),
    [65, 0],
  );
  assert.equal(timers.pending.size, 0);
});

test("a guess that is broken off ends the code too, without a reconnect", async (t) => {
  for (const how of ["silence", "disconnect"]) {
    const { code, done, server, channel, timers } = await offerAtLaxServer(t);
    const stalled = { send: channel.send, receive: () => new Promise<never>(() => {}) };
    void takeLink({ code: readCode(code), channel: stalled, randomBytes: PLATFORM.randomBytes });
    await channel.receive();
    if (how === "silence") await fire(timers, 15_000);
    else server.socket.terminate();
    await assert.rejects(done, { code: "code-interrupted" });
    assert.equal(timers.pending.size, 0);
  }
});

test("the sender itself ends the code after ten minutes", async (t) => {
  const { done, expiresAt, timers } = await offerAtLaxServer(t);
  assert.equal(expiresAt, 600_000);
  await fire(timers, 600_000);
  await assert.rejects(done, { code: "code-expired" });
});

test("a sender whose timers slept takes no guess after the expiry", async (t) => {
  const { code, done, clock, guess, rest } = await offerAtLaxServer(t);
  const sent = rest();
  clock.now = 600_000;
  void guess(code);
  await assert.rejects(done, { code: "code-expired" });
  assert.deepEqual(await sent, []);
});

test("a receiver gets an http(s) URL or the bare token, whatever the sender sent", async (t) => {
  const redeemed = async (text: string): Promise<string> => {
    const { server, channel, welcome } = await playServer(t);
    const link = redeem({ url: server.url }, "7 amber tiger");
    const inputs = { code: readCode("7 amber tiger"), channel, randomBytes: PLATFORM.randomBytes };
    const [result] = await Promise.all([link, giveLink(inputs, Buffer.from(text), await welcome())]);
    return result;
  };
  assert.equal(await redeemed(`javascript:alert(1)#${TOKEN}`), TOKEN);
  assert.equal(
    await redeemed(`https://me:pw@a.example/\u001b[2J#${TOKEN}`),
    `https://a.example/%1B[2J#${TOKEN}`,
  );
  await assert.rejects(redeemed("https://a.example/"), { code: "bad-link" });
});

test("a receiver does not wait for ever on a server that stays silent", async (t) => {
  const { server, welcome } = await playServer(t);
  const timers = new FakeTimers();
  const link = redeem({ url: server.url, startTimer: timers.start }, "7 amber tiger");
  await welcome();
  await fire(timers, 15_000);
  await assert.rejects(link, { code: "code-interrupted" });
});
