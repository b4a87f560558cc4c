import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { redisFor } from "#test/support/redis-stage.ts";
import { CliProcess } from "#test/support/signaling/cli-process.ts";
import { liveViewer, packager, segmentBytes, waitForCluster } from "#test/support/signaling/live-stage.ts";
import { startNginx } from "#test/support/signaling/nginx-proxy.ts";
import { storeFolder } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const SEGMENT_BYTES = 4_000_000;
const SEGMENTS = 3;

// The certificate of the test's nginx is self-signed, and `fetch` has no option for that.
process.env.NODE_TLS_REJECT_UNAUTHORIZED = "0";

/** All that a process has read from files and sockets (Linux). */
const bytesReadBy = ({ pid }: CliProcess) =>
  Number(/rchar: (\d+)/.exec(readFileSync(`/proc/${pid}/io`, "utf8"))?.[1]);

test("behind the nginx recipe, two processes with Redis divide a live audience, and each hashes a segment at most once", async (t) => {
  const site = await packager(t);
  const keyFile = join(storeFolder(t), "key.pem");
  writeFileSync(keyFile, generateKeyPairSync("ed25519").privateKey.export({ format: "pem", type: "pkcs8" }));
  const redis = await redisFor(t);
  const flags = [
    "--origin-map",
    `${site.base}=${site.folder}`,
    "--manifest-key-file",
    keyFile,
    "--redis-url",
    redis.url,
  ];
  const servers = await Promise.all(
    [1, 2].map(() => CliProcess.start(...flags, "--trust-proxy", "loopback", "--manifest-store-bytes", "0")),
  );
  t.after(() => Promise.all(servers.map((server) => server.kill())));
  for (const server of servers) await waitForCluster(server, 2);
  const proxy = await startNginx(
    servers.map(({ url }) => Number(new URL(url).port)),
    "127.0.0.1",
  );
  t.after(() => proxy.stop());
  const viewers = [];
  for (let n = 1; n <= 12; n++)
    viewers.push(await liveViewer(t, proxy.url.replace("http", "ws"), { base: site.base, n }));
  site.publish("0.ts");
  for (const viewer of viewers) await viewer.ask("0.ts");

  const before = servers.map(bytesReadBy);
  for (let n = 1; n <= SEGMENTS; n++) {
    const name = `${n}.ts`;
    site.publish(name, { bytes: segmentBytes(name, SEGMENT_BYTES) });
    const [hashes] = await Promise.all(viewers.slice(0, 6).map((viewer) => viewer.ask(name)));
    for (const viewer of viewers.slice(6))
      await waitFor(async () => (await viewer.pushed())[name] === hashes?.[name]);
  }
  for (const [at, server] of servers.entries()) {
    const metrics = await (await fetch(`${server.url.replace("ws", "http")}/metrics`)).text();
    const sample = (name: string) => Number(new RegExp(`^${name}\\S* (\\d+)`, "m").exec(metrics)?.[1]);
    assert.deepEqual(
      [sample("rivulet_connections"), sample("rivulet_manifest_segment_requests_total")],
      [6, 15],
    );
    assert.equal(Math.round((bytesReadBy(server) - (before[at] ?? 0)) / SEGMENT_BYTES), SEGMENTS);
  }
});
