import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { LiveChannel } from "../../support/live-channel.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import type { LoggedRequest } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { SEGMENT_SECONDS, tsMaster, tsPlaylist, tsSegment } from "./support/hls-segments.ts";
import {
  assertSharedLive,
  pausedPlayer,
  playNewest,
  untilAtEdge,
  WINDOW_SEGMENTS,
} from "./support/live-viewers.ts";

const ROOT = new URL("../../../", import.meta.url);
const [TAGS = ""] = /(<script src=.*\n)+/.exec(readFileSync(new URL("docs/video.md", ROOT), "utf8")) ?? [];
const VIEWERS = ["ann", "bob"] as const;

interface Urls {
  readonly folderOf: (viewer: string) => string;
  readonly queryOf: (viewer: string) => string;
  readonly manifestIgnorePath: readonly string[];
}

/** The set-up of docs/video.md, for a channel of two renditions. Its players stay with the lower. */
async function openChannel(t: TestContext, { folderOf, queryOf, manifestIgnorePath }: Urls) {
  const stage = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
  const { origin: cdn, site } = stage;
  site.files.set("/hls.min.js", readFileSync(new URL("node_modules/hls.js/dist/hls.min.js", ROOT)));
  const server = await runningServer(t, {
    origins: [cdn.url],
    manifestAllowPrivate: true,
    manifestIgnorePath,
  });
  const write = (name: string, bytes: Uint8Array) => {
    for (const viewer of VIEWERS)
      for (const rendition of ["lo", "hi"]) cdn.files.set(`${folderOf(viewer)}/${rendition}/${name}`, bytes);
  };
  for (const viewer of VIEWERS)
    cdn.files.set(
      `${folderOf(viewer)}/master.m3u8`,
      Buffer.from(tsMaster({ "hi/index.m3u8": 2e6, "lo/index.m3u8": 5e5 })),
    );
  const channel = new LiveChannel({
    segmentSeconds: SEGMENT_SECONDS,
    windowSegments: WINDOW_SEGMENTS,
    segment: (number) => ({ name: `s${number}.ts`, bytes: tsSegment(number) }),
    playlist: (names, first) => tsPlaylist(names, { first, ended: false }),
    write,
  });
  await channel.add(WINDOW_SEGMENTS);
  return {
    channel,
    cdn,
    /** The requests of the manifest service. */
    fetched: () => cdn.log.requests().filter(({ headers }) => !headers["sec-fetch-mode"]),
    end() {
      const playlist = cdn.files.get(`${folderOf("ann")}/lo/index.m3u8`) ?? assert.fail();
      write("index.m3u8", Buffer.concat([playlist, Buffer.from("#EXT-X-ENDLIST\n")]));
    },
    open: (viewer: string) =>
      stage.visit(
        TAGS.replace("wss://signal.example", server.url) +
          pausedPlayer(`${cdn.url}${folderOf(viewer)}/master.m3u8${queryOf(viewer)}`),
      ),
  };
}

for (const [what, urls] of Object.entries<Urls>({
  "an unknown token in the query": {
    folderOf: () => "/live",
    queryOf: (viewer) => `?auth=${viewer}`,
    manifestIgnorePath: [],
  },
  "a session name in all paths": {
    folderOf: (viewer) => `/id=${viewer}/live`,
    queryOf: () => "",
    manifestIgnorePath: ["/id=\\w+"],
  },
}))
  test(`viewers of a live stream with ${what} share it without a manifest, and only what two watch is hashed`, async (t) => {
    const { open, channel, cdn, fetched, end } = await openChannel(t, urls);
    const segmentsIn = (requests: readonly LoggedRequest[]) =>
      requests
        .filter(({ path, bytes }) => path.endsWith(".ts") && bytes > 0)
        .map(({ path }) => path.replace(/.*live/, ""));
    const first = await open("ann");
    await untilAtEdge(first, channel);
    await channel.add(2);
    await untilAtEdge(first, channel);
    const alone = segmentsIn(cdn.log.requests());
    assert.deepEqual([fetched(), alone], [[], [...new Set(alone)]]);

    const viewers = [first, await open("bob")] as const;
    await assertSharedLive(cdn, channel, viewers);

    end();
    for (const viewer of viewers) {
      await playNewest(viewer);
      await waitFor(() => viewer.page.evaluate("hls.media.ended"), { seconds: 60 });
    }
    const hashed = segmentsIn(fetched());
    assert.deepEqual(hashed, [...new Set(hashed)]);
    assert.deepEqual(
      hashed.filter((path) => !path.startsWith("/lo/")),
      [],
    );
    assert.deepEqual(complaints(...viewers), []);
  });
