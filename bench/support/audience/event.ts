import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePort } from "../../../test/support/free-port.ts";
import { RedisServer } from "../../../test/support/redis-server.ts";
import { sum } from "../results.ts";
import { cpuTimeMs, peakRssBytes } from "../signaling/process-stat.ts";
import { startServer, type TestServer } from "../signaling/servers.ts";
import { Catalogue } from "./catalogue.ts";
import { Crowd } from "./crowd.ts";
import { Packager } from "./packager.ts";
import { SITE } from "./viewer.ts";

/** With signed URLs, the CDN asks the site's backend. */
const CDN_MS = { plain: 20, signed: 120 };
export const HEAP_MB = 256;
const GIVE_UP_MS = 180_000;
const BODY_BYTES = 250_000;

export interface EventSetup {
  readonly viewers: number;
  readonly processes: number;
  readonly isSigned: boolean;
  /** LL-HLS. */
  readonly hasParts?: boolean;
  /** The server finds no playlist, so it pushes nothing. */
  readonly isUnlisted?: boolean;
  /** Each viewer seeds `watched` of a catalogue's `titles`. */
  readonly watched?: number;
  readonly titles?: number;
}

/** The README's set-up for a live stream: a packager's folder, a CDN, and the built server, which is full with these viewers. */
export async function startEvent({
  viewers,
  processes,
  isSigned,
  watched = 0,
  titles = 0,
  ...stream
}: EventSetup) {
  const catalogue = new Catalogue({ titles, watched });
  const home = mkdtempSync(join(tmpdir(), "rivulet-event-"));
  const [video, keyFile] = [join(home, "video"), join(home, "key.pem")];
  mkdirSync(video);
  writeFileSync(keyFile, generateKeyPairSync("ed25519").privateKey.export({ format: "pem", type: "pkcs8" }));
  let cdnRequests = 0;
  const cdn = createServer(async ({ url = "" }, response) => {
    cdnRequests++;
    await pause(CDN_MS[isSigned ? "signed" : "plain"]);
    const size = statSync(join(video, basename(url.replace(/\?.*/, ""))), { throwIfNoEntry: false })?.size;
    response.writeHead(size ? 200 : 404, { "content-length": size ?? 0 }).end();
  }).listen(0, "127.0.0.1");
  await once(cdn, "listening");
  const folder = `http://127.0.0.1:${(cdn.address() as AddressInfo).port}/video/`;
  const redis = processes > 1 ? await RedisServer.start() : undefined;
  const [ports, stunPorts]: [number[], number[]] = [[], []];
  const start = (n: number) =>
    startServer("rivulet", {
      port: ports[n] ?? 0,
      nodeFlags: [`--max-old-space-size=${HEAP_MB}`],
      flags: [
        ...["--allow-origin", SITE, "--trust-proxy", "loopback", "--origin-map", `${folder}=${video}`],
        ...["--stun-port", `${stunPorts[n]}`, "--stun-listen", "127.0.0.1", "--stun-rate", "40000"],
        ...["--max-connections", `${Math.ceil(viewers / processes)}`, "--max-members", `${viewers}`],
        ...["--manifest-key-file", keyFile, "--manifest-store-bytes", "0"],
        ...(redis ? ["--redis-url", redis.url] : []),
      ],
    });
  const servers: TestServer[] = [];
  for (let n = 0; n < processes; n++) {
    ports.push(await freePort());
    stunPorts.push(await freePort());
    servers.push(await start(n));
  }
  const packager = new Packager(video, stream);
  const crowd = new Crowd({ ports, folder, isSigned, packager, catalogue }, stunPorts);
  let isOnAir = true;
  const timer = setInterval(() => isOnAir && crowd.play(packager.publish()), packager.durationMs);
  const look = () => ({
    ...crowd.counts,
    cdnRequests,
    cpuMs: servers.map(({ pid }) => cpuTimeMs(pid)),
    atMs: performance.now(),
  });

  return {
    crowd,
    peakRssMb: () => Math.max(...servers.map(({ pid }) => peakRssBytes(pid))) / 1e6,
    /** Of the largest process, after garbage collection. */
    async heapMb(): Promise<number> {
      const all = await Promise.all(servers.map((server) => server.memory()));
      return Math.max(...all.map(({ heapBytes }) => heapBytes)) / 1e6;
    },
    /** Of all processes, since each has started. */
    cpuMs: () => sum(look().cpuMs),
    setOnAir(value: boolean): void {
      isOnAir = value;
    },
    /** Seconds until all viewers are in. */
    async allIn(): Promise<number> {
      const sinceMs = performance.now();
      while (crowd.inside < viewers) {
        const dead = servers.find((server) => !server.isAlive());
        if (dead) throw new Error(`A server has exited: ${dead.stderr()}`);
        if (performance.now() - sinceMs > GIVE_UP_MS) throw new Error(`Only ${crowd.inside} viewers got in.`);
        await pause(50);
      }
      return (performance.now() - sinceMs) / 1000;
    },
    /** What happens in this time, for each viewer-minute. */
    async measure(seconds: number) {
      const before = look();
      await pause(seconds * 1000);
      const after = look();
      const ms = after.atMs - before.atMs;
      const change = (name: Exclude<keyof typeof after, "cpuMs">) => after[name] - before[name];
      const viewerMinutes = (viewers * ms) / 60_000;
      const cpuMs = after.cpuMs.map((one, n) => one - (before.cpuMs[n] ?? 0));
      return {
        cpuUs: (1000 * sum(cpuMs)) / viewerMinutes,
        busiestCore: Math.max(...cpuMs) / ms,
        requests: change("requests") / viewerMinutes,
        cdnRequests: change("cdnRequests") / viewerMinutes,
        inTime: change("inTime") / change("segments"),
        stunAnswered: change("stunAnswered") / change("stunSent"),
        refused: change("refused"),
      };
    },
    /** Kills the first process, and starts it again. */
    async crash(): Promise<void> {
      await servers[0]?.kill();
      servers[0] = await start(0);
    },
    /** One address sends requests whose bodies lack their last byte. Returns the function that ends them. */
    withholdBodies(count: number): () => void {
      const head = `POST /segments?playlist=${folder} HTTP/1.1\r\nHost: x\r\nX-Forwarded-For: 203.0.113.9\r\nContent-Length: ${BODY_BYTES}\r\n\r\n`;
      const request = Buffer.concat([Buffer.from(head), Buffer.alloc(BODY_BYTES - 1, " ")]);
      const sockets = Array.from({ length: count }, () =>
        connect(ports[0] ?? 0, "127.0.0.1").on("error", Boolean),
      );
      for (const socket of sockets) socket.write(request);
      return () => {
        for (const socket of sockets) socket.destroy();
      };
    },
    async stop(): Promise<void> {
      clearInterval(timer);
      crowd.leave();
      await Promise.all(servers.map((server) => server.kill()));
      await redis?.stop();
      cdn.close().closeAllConnections();
      rmSync(home, { recursive: true, force: true });
    },
  };
}
