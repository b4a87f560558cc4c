import { randomBytes } from "node:crypto";
import { Agent, request } from "node:http";
import { buffer } from "node:stream/consumers";
import type { SegmentQuery } from "@rivulet/sdk/content";
import { LiveChannel } from "../../../test/support/live-channel.ts";
import { startTestOrigin } from "../../../test/support/test-origin.ts";
import { startServer } from "../signaling/servers.ts";
import type { Assumptions } from "./assumptions.ts";
import { cpuPerCall } from "./cpu-per-call.ts";
import { addressNo } from "./viewer-messages.ts";

const REQUESTS = 15_000;
const WINDOW_SEGMENTS = 12;

/** Of the built server for one live rendition, over kept-alive HTTP connections. Times are its CPU time. */
export interface ManifestCosts {
  readonly segmentListUs: number;
  /** What the service fetched during all these requests ÷ the size of the segments published meanwhile. */
  readonly serviceCopies: number;
}

export async function measureManifests({ bitrateMbit, segmentSeconds }: Assumptions): Promise<ManifestCosts> {
  const origin = await startTestOrigin();
  const segmentBytes = Math.round((bitrateMbit * 1e6 * segmentSeconds) / 8);
  const channel = new LiveChannel({
    segmentSeconds,
    windowSegments: WINDOW_SEGMENTS,
    segment: (number) => ({ name: `video-${number}.ts`, bytes: randomBytes(segmentBytes) }),
    playlist: (names, first) =>
      `#EXTM3U\n#EXT-X-TARGETDURATION:${Math.ceil(segmentSeconds)}\n#EXT-X-MEDIA-SEQUENCE:${first}\n` +
      names.map((name) => `#EXTINF:${segmentSeconds},\n${name}\n`).join(""),
    write: (name, bytes) => void origin.files.set(`/live/${name}`, bytes),
  });
  await channel.start();
  const server = await startServer("rivulet", {
    flags: [
      ...["--origins", origin.url, "--manifest-allow-private", "--manifest-store-bytes", "0"],
      ...["--trust-proxy", "loopback"],
    ],
  });
  const agent = new Agent({ keepAlive: true });
  const folder = `${origin.url}/live/`;
  const path = `/segments?${new URLSearchParams({ playlist: `${folder}index.m3u8` })}`;
  /** As a page that got the last segment from a peer, and waits for the newest. */
  const segmentList = (viewer: number) =>
    new Promise<void>((resolve, reject) => {
      const headers = { origin: "https://www.example", "x-forwarded-for": addressNo(viewer) };
      const query: SegmentQuery = {
        viewer: `v${viewer}`,
        live: true,
        connected: true,
        waiting: true,
        wanted: [{ url: folder + channel.published.at(-1)?.name }],
        loaded: [{ folder, files: [], originBytes: 0, peerBytes: segmentBytes }],
      };
      request({ host: "127.0.0.1", port: server.port, method: "POST", path, headers, agent }, (response) => {
        buffer(response).then((body) => {
          if (body.includes('"root"')) resolve();
          else reject(new Error(`/segments responded with ${response.statusCode}: ${body}`));
        }, reject);
      })
        .on("error", reject)
        .end(JSON.stringify(query));
    });
  try {
    const first = channel.published.length - 1;
    await cpuPerCall(server.pid, REQUESTS / 5, segmentList);
    const segmentListUs = await cpuPerCall(server.pid, REQUESTS, segmentList);
    const serviceCopies = origin.log.bytes() / (segmentBytes * (channel.published.length - first));
    return { segmentListUs, serviceCopies };
  } finally {
    agent.destroy();
    await server.kill();
    await channel.stop();
    await origin.close();
  }
}
