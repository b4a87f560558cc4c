import assert from "node:assert/strict";
import { connect } from "node:net";
import { type TestContext, test } from "node:test";
import { fullTest } from "#test/support/full.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { waitFor } from "#test/support/wait-for.ts";

const QUERY = JSON.stringify({ viewer: "a", wanted: [], loaded: [] });
const PATH = "/segments?playlist=https://cdn.example/index.m3u8";

async function stage(t: TestContext) {
  const server = await runningServer(t, { origins: ["https://cdn.example"], trustProxy: ["loopback"] });
  const counts = { closed: 0 };
  /** Sends so many bytes of a longer body. */
  const withhold = (address: string, bytes: number) => {
    const socket = connect(server.port, "127.0.0.1").on("error", Boolean).resume();
    t.after(() => socket.destroy());
    socket.on("close", () => counts.closed++);
    socket.write(
      `POST ${PATH} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: ${address}\r\nContent-Length: 250000\r\n\r\n${" ".repeat(bytes)}`,
    );
  };
  const post = async (address: string, body = QUERY) =>
    (await fetch(httpUrl(server, PATH), { method: "POST", headers: { "x-forwarded-for": address }, body }))
      .status;
  return { counts, withhold, post };
}

for (const [bytes, sent, kept] of [
  [240_000, 20, 4],
  [0, 100, 64],
] as const)
  test(`one address keeps at most ${kept} unfinished bodies of ${bytes} bytes, and others are served`, async (t) => {
    const { counts, withhold, post } = await stage(t);
    for (let n = 0; n < sent; n++) withhold("203.0.113.9", bytes);
    await waitFor(() => counts.closed >= sent - kept, { seconds: 8 });
    assert.equal(await post("203.0.113.10", QUERY.padEnd(200_000)), 200);
  });

fullTest("the unfinished bodies of all addresses are bounded", async (t) => {
  const { counts, withhold } = await stage(t);
  for (let n = 0; n < 150; n++) withhold(`11.0.0.${n}`, 240_000);
  // Sooner than the timeout of a request.
  await waitFor(() => counts.closed >= 150 - 140, { seconds: 8 });
});
