import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { packager, segmentBytes } from "#test/support/signaling/live-stage.ts";
import { titleStage } from "#test/support/signaling/title-stage.ts";

/* Each way in which the service spares the CDN a request, and when a viewer whom the CDN now refuses gets no more hashes. */

const STEP_MS = 20_000;
const MOST_MS = 200_000;
const START = 100;

interface Way {
  /** The next request's segments, of which the last is looked for. Default: a new one each time. */
  readonly wanted?: readonly string[];
  readonly live?: true;
  readonly waiting?: false;
  /** The service downloads from the CDN, and has no origin map. */
  readonly downloads?: true;
  /** A CDN that has no HEAD and no Range, with a Content-Length or without. */
  readonly onlyWhole?: "with length" | "without length";
  /** What the viewer's signature says of its end, which is so many seconds away. */
  readonly signature?: (seconds: number) => string;
  readonly stepMs?: number;
}

async function refusedAfterMs(t: TestContext, way: Way): Promise<number> {
  const { wanted, live = false, waiting = true, downloads, onlyWhole, signature, stepMs = STEP_MS } = way;
  let isRevoked = false;
  const site = await packager(t, ({ pathname, search }, response, { method }) => {
    const name = pathname.replace(/.*\//, "");
    if (isRevoked && search.includes("ann") && !/open|m3u8/.test(name)) return response.writeHead(403).end();
    if (!onlyWhole || !name.endsWith(".ts")) return false;
    if (method === "HEAD") return response.writeHead(404).end();
    if (onlyWhole === "with length") response.setHeader("content-length", 5000);
    response.write(segmentBytes(name));
    return response.end();
  });
  const originMap = downloads ? [] : [`${site.base}=${site.folder}`];
  const { post, clock } = await titleStage(t, downloads ? [site.cdn] : [], { originMap });
  const loaded = [{ folder: site.base, files: [], originBytes: 0, peerBytes: 20_000 }];
  const own = `?token=ann${signature?.(50) ?? ""}`;
  const playlist = "/live/index.m3u8";
  let count = START;
  const getsHashes = async () => {
    const names = wanted ?? [`${count++}.ts`];
    if (!wanted || !isRevoked) for (const name of names) site.publish(name);
    const urlsOf = (query: string) => names.map((name) => `/live/${name}${query}`);
    if (live)
      for (const viewer of ["bob", "cem"])
        await post(urlsOf(`?token=${viewer}`), { live, playlist, loaded, viewer, address: viewer });
    const listed = await post(urlsOf(own), { live, waiting, playlist, loaded });
    return typeof listed !== "string" && Object.keys(listed).some((url) => url.includes(`${names.at(-1)}`));
  };
  for (const _ of ["one file", "another"]) assert.ok(await getsHashes());
  isRevoked = true;
  const { now } = Date;
  let passedMs = 0;
  if (signature) t.mock.method(Date, "now", () => now() + passedMs);
  do {
    clock.pass(stepMs);
    passedMs += stepMs;
  } while (passedMs < MOST_MS && (await getsHashes()));
  return passedMs;
}

const inSeconds = (seconds: number) => Math.round(Date.now() / 1000) + seconds;

for (const [what, endsMs, way] of [
  ["a segment that a player waits for", 500, { wanted: ["1.ts"], stepMs: 100 }],
  ["a VOD segment that no player waits for", 60_000, { wanted: ["1.ts"], waiting: false }],
  ["a segment after one that the CDN still serves", 60_000, { wanted: ["open.ts", "1.ts"] }],
  ["the VOD segments of a CDN that sends only whole files", 60_000, { onlyWhole: "with length" }],
  ["live segments without a length", 120_000, { live: true, onlyWhole: "without length" }],
  ["live segments in a mapped folder", 120_000, { live: true }],
  ["live segments that another viewer's URL got", 120_000, { live: true, downloads: true }],
  [
    "live segments, with a signature that expires first",
    60_000,
    { live: true, downloads: true, signature: (seconds) => `&expires=${inSeconds(seconds)}` },
  ],
] as const satisfies readonly (readonly [string, number, Way])[])
  test(`a revoked viewer who keeps sending requests loses the hashes of ${what} after ${endsMs / 1000} s`, async (t) => {
    assert.equal(await refusedAfterMs(t, way), endsMs);
  });

test("hashes that outlast an outage of the CDN end when it refuses the viewer", async (t) => {
  let status: number | undefined;
  const site = await packager(t, (_, response) => status && response.writeHead(status).end());
  const { post, clock } = await titleStage(t, [], { originMap: [`${site.base}=${site.folder}`] });
  site.write("1.ts");
  const outcomes = [];
  for (status of [undefined, 503, 503, 403, 503]) {
    outcomes.push(typeof (await post(["/live/1.ts"])) !== "string");
    clock.pass(100_000);
  }
  assert.deepEqual(outcomes, [true, true, true, false, false]);
});
