import assert from "node:assert/strict";
import { test } from "node:test";
import { packager } from "#test/support/signaling/live-stage.ts";
import { mediaPlaylist } from "#test/support/signaling/manifest-stage.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { multivariant, vod } from "#test/support/signaling/title-stage.ts";

test("a segment is public if the CDN gives a stranger each playlist that leads to it, whatever the map has", async (t) => {
  const site = await packager(t, ({ pathname }, response) => {
    const status = /members/.test(pathname) ? 401 : /down/.test(pathname) && 503;
    return status && response.writeHead(status).end();
  });
  for (const name of ["index", "members", "down"])
    site.write(`${name}.m3u8`, multivariant(["sd.m3u8", "members-hd.m3u8"]));
  site.write(
    "sd.m3u8",
    vod(3, (n) => `sd-${n}.ts`),
  );
  site.write(
    "members-hd.m3u8",
    vod(3, (n) => `hd-${n}.ts`),
  );
  site.write("channel.m3u8", mediaPlaylist(["sd-1.ts"]));
  const verdicts = async (...asked: readonly (readonly [string, string])[]) => {
    const server = await runningServer(t, site.sources.mapped);
    const found = [];
    for (const [playlist, segment] of asked) {
      const body = JSON.stringify({
        viewer: "a",
        public: { url: site.base + segment },
        wanted: [],
        loaded: [],
      });
      const response = await fetch(httpUrl(server, `/segments?playlist=${site.base}${playlist}.m3u8`), {
        method: "POST",
        body,
      });
      found.push(response.headers.get("rivulet-public"));
    }
    return found;
  };
  assert.deepEqual(
    await verdicts(
      ["index", "sd-1.ts"],
      ["index", "hd-1.ts"],
      ["members", "sd-1.ts"],
      ["channel", "sd-1.ts"],
      ["down", "sd-1.ts"],
    ),
    ["1", "0", "0", "0", null],
  );
  assert.deepEqual(
    site.requests.filter((line) => line.includes(".ts")),
    [],
  );
});
