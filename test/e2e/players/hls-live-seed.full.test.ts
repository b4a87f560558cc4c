import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { withhold } from "#test/support/withhold.ts";
import { startCli } from "../../support/cli/run-cli.ts";
import { LiveChannel } from "../../support/live-channel.ts";
import { waitForStats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { waitFor } from "../../support/wait-for.ts";
import { complaints, openCdnStage } from "./support/cdn-stage.ts";
import { SEGMENT_SECONDS, tsMaster, tsPlaylist, tsSegment } from "./support/hls-segments.ts";
import { pausedPlayer, WINDOW_SEGMENTS } from "./support/live-viewers.ts";

const ROOT = new URL("../../../", import.meta.url);
const [TAGS = ""] = /(<script src=.*\n)+/.exec(readFileSync(new URL("docs/video.md", ROOT), "utf8")) ?? [];

test("a viewer without a manifest meets the seeder of its playlist, and gets its rendition from it", async (t) => {
  const stage = await openCdnStage(t, { mounts: {}, files: {}, playlists: {} });
  const { origin: cdn, site } = stage;
  site.files.set("/hls.min.js", readFileSync(new URL("node_modules/hls.js/dist/hls.min.js", ROOT)));
  const server = await runningServer(t, { origins: [cdn.url], manifestAllowPrivate: true });
  cdn.files.set("/live/master.m3u8", Buffer.from(tsMaster({ "hi/index.m3u8": 2e6, "lo/index.m3u8": 5e5 })));
  const channel = new LiveChannel({
    segmentSeconds: SEGMENT_SECONDS,
    windowSegments: WINDOW_SEGMENTS,
    segment: (number) => ({ name: `s${number}.ts`, bytes: tsSegment(number) }),
    playlist: (names, first) => tsPlaylist(names, { first, ended: false }),
    write(name, bytes) {
      for (const rendition of ["lo", "hi"]) cdn.files.set(`/live/${rendition}/${name}`, bytes);
    },
  });
  await channel.start();
  t.after(() => channel.stop());
  const playlist = `${cdn.url}/live/master.m3u8`;
  const seeder = startCli(t, ["seed", "--playlist", playlist, "--signal", server.url]);
  await seeder.said(/Following the live stream/);
  const segments = () => cdn.log.requests().flatMap(({ path }) => (path.endsWith(".ts") ? path : []));
  await channel.until(channel.published.length + 1);
  assert.deepEqual(segments(), []);

  const viewer = await stage.visit(TAGS.replace("wss://signal.example", server.url) + pausedPlayer(playlist));
  await seeder.said(/Viewers play .*\/lo\//);
  await waitForStats(viewer, ({ peerBytes }) => peerBytes > 0, 60);
  // From now on only the seeder, whose requests have no Origin header, can load segments.
  const from = channel.published.length + 2;
  withhold(
    cdn,
    (path, _, { origin }) => origin !== undefined && Number(/(\d+)\.ts$/.exec(path)?.[1]) >= from,
  );
  await waitFor(() => viewer.page.evaluate(`newest >= ${from + 1}`), { seconds: 60 });
  assert.deepEqual(
    segments().filter((path) => !path.includes("/lo/")),
    [],
  );
  assert.deepEqual(complaints(viewer), []);
  assert.equal((await seeder.stop("SIGTERM")).status, 0);
});
