import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { Agent, request } from "node:http";
import { test } from "node:test";
import { promisify } from "node:util";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";
import { cdn } from "#test/support/signaling/title-stage.ts";
import { root } from "../../../../scripts/root.ts";

test("floods of unknown URLs, titles, segments and viewer ids from many addresses fit into a small heap", async () => {
  const flags = ["--max-old-space-size=96", "--conditions=rivulet-source"];
  const args = [...flags, "test/support/signaling/segment-flood.ts"];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: root });
  const { counts, cacheBytes } = JSON.parse(stdout);
  const { "resource-missing": missing, list, verdict, ...others } = counts;
  assert.ok(list > 0 && verdict > 0 && missing > 0, stdout);
  assert.deepEqual(others, {});
  assert.ok(cacheBytes <= 2 ** 22, stdout);
});

test("100 viewers behind one address get sockets for their lists besides their WebSockets", async (t) => {
  const origin = await cdn(t, ({ pathname }) => pathname);
  const server = await runningServer(t, {
    origins: [origin.url],
    manifestAllowPrivate: true,
    greetingTimeoutMs: 600_000,
  });
  await Promise.all(Array.from({ length: 100 }, () => TestClient.connect(server.url)));
  const agent = new Agent({ keepAlive: true });
  t.after(() => agent.destroy());
  const statuses = Array.from({ length: 200 }, (_, n) => {
    const body = {
      viewer: `${n}`,
      connected: true,
      waiting: true,
      wanted: [{ url: `${origin.url}/0.ts` }],
      loaded: [],
    };
    return new Promise((resolve, reject) =>
      request(
        httpUrl(server, `/segments?playlist=${origin.url}/i.m3u8`),
        { agent, method: "POST" },
        (response) => resolve(response.resume().statusCode),
      )
        .on("error", reject)
        .end(JSON.stringify(body)),
    );
  });
  assert.deepEqual(await Promise.all(statuses), Array(200).fill(200));
});
