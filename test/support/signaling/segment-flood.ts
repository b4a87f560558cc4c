// Floods a manifest service with requests for segment lists, and prints how often each response came. Run with a small heap.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { ManifestService } from "#signaling/services/manifests/service.ts";

const lines = Array.from({ length: 300 }, (_, n) => `#EXTINF:4,\n${n}.ts?token=${crypto.randomUUID()}\n`);
const playlist = `#EXTM3U\n#EXT-X-TARGETDURATION:4\n${lines.join("")}#EXT-X-ENDLIST\n`;
const server = createServer(({ url = "" }, response) => {
  if (url.startsWith("/unknown")) response.writeHead(404).end();
  else response.end(url.includes(".m3u8") ? playlist : url);
}).listen(0, "127.0.0.1");
await once(server, "listening");
const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
const options = {
  ...DEFAULTS,
  manifestAllowPrivate: true,
  manifestSegmentCacheBytes: 2 ** 21,
  manifestCacheBytes: 2 ** 21,
};
// It stands still, so that each request waits for its result however busy the machine is.
const clock = { now: () => 0, after: () => () => {} };
const service = await ManifestService.open({ origins: [origin], pageOrigins: [], options, clock, warn() {} });

const padding = "x".repeat(2000);
const FLOODS: readonly ((n: number) => readonly [playlist: string, segment: string, viewer: string])[] = [
  (n) => [`/unknown/${padding}/${n}.m3u8`, `/unknown/${n}.ts`, "a"],
  (n) => [`/${n}/index.m3u8`, `/${n}/0.ts`, "a"],
  (n) => ["/a/index.m3u8", `/a/${padding}/${n}.ts`, "a"],
  (n) => ["/a/index.m3u8", `/a/${n % 300}.ts`, `${n}`.padEnd(128)],
];
const counts: Record<string, number> = {};
let cacheBytes = 0;
for (const flood of FLOODS)
  for (let start = 0; start < 2000; start += 1000) {
    const requests = Array.from({ length: 1000 }, async (_, index) => {
      const n = start + index;
      const [playlist, segment, viewer] = flood(n);
      const wanted = { url: origin + segment };
      const folder = wanted.url.replace(/[^/]*$/, "");
      const loaded = [{ folder, files: [`${n}.ts`], originBytes: 0, peerBytes: 1e6 }];
      // Only a request with `public` has its playlist read.
      const fields = n % 2 ? { wanted: [wanted] } : { wanted: [], public: wanted };
      const response = await service.respond({
        method: "POST",
        path: "/segments",
        query: `${new URLSearchParams({ playlist: origin + playlist })}`,
        headers: {},
        address: `${n}`,
        readBody: async () => JSON.stringify({ viewer, connected: true, waiting: true, loaded, ...fields }),
      });
      const text = Buffer.from(response?.body ?? []).toString();
      const { code = "list" } = text ? JSON.parse(text) : { code: "verdict" };
      counts[code] = (counts[code] ?? 0) + 1;
      cacheBytes = Math.max(cacheBytes, service.load().cacheBytes);
    });
    await Promise.all(requests);
  }
process.stdout.write(JSON.stringify({ counts, cacheBytes }), () => process.exit(0));
