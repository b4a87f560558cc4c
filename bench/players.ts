// The offload of a second VOD viewer in hls.js, Shaka Player, dash.js and Video.js, by the CDN's log.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../scripts/root.mjs";
import { type CdnStage, openCdnStage } from "../test/e2e/players/support/cdn-stage.ts";
import { longFiles, longPlaylists } from "../test/e2e/players/support/long-video.ts";
import { waitFor } from "../test/support/wait-for.ts";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";

/** Two minutes. */
const SEGMENTS = 60;
const PLAYBACK_RATE = 4;
const HLS = "https://cdn.example/video/master.m3u8";
const DASH = "https://cdn.example/video/index.mpd";

const PLAYERS = {
  hls: {
    script: "hls.js/dist/hls.min.js",
    code: `import { rivuletHls } from "/hls.js";
      const hls = new Hls(rivuletHls(Rivulet.current));
      hls.loadSource("${HLS}");
      hls.attachMedia(video);`,
  },
  shaka: {
    script: "shaka-player/dist/shaka-player.compiled.js",
    code: `import { rivuletShaka } from "/shaka.js";
      const player = new shaka.Player();
      await player.attach(video);
      rivuletShaka(player, Rivulet.current, shaka);
      await player.load("${DASH}");`,
  },
  dash: {
    script: "dashjs/dist/modern/umd/dash.all.min.js",
    code: `import { rivuletDash } from "/dash.js";
      const player = dashjs.MediaPlayer().create();
      rivuletDash(player, Rivulet.current);
      player.initialize(video, "${DASH}", true);`,
  },
  videojs: {
    script: "video.js/dist/video.min.js",
    code: `import { rivuletVideojs } from "/videojs.js";
      const player = videojs(video, { muted: true, html5: { vhs: { overrideNative: true } } });
      rivuletVideojs(player, Rivulet.current);
      player.src({ src: "${HLS}", type: "application/x-mpegURL" });`,
  },
};
type Name = keyof typeof PLAYERS;

const options = readArguments(() => {
  const { values } = parseArgs({ options: { only: { type: "string" }, rounds: { type: "string" } } });
  return {
    names: someOf(values.only, Object.keys(PLAYERS) as Name[]),
    rounds: positiveInteger(values.rounds ?? "3"),
  };
}, "Options:\n  --only NAME,…  hls, shaka, dash or videojs (all)\n  --rounds N     rounds for each player (3)");

/** Returns the bytes that the CDN sent while a new viewer played the whole video. */
async function play(stage: CdnStage, name: Name): Promise<number> {
  const { script, code } = PLAYERS[name];
  stage.origin.log.reset();
  const { page } = await stage.visit(`<video muted hidden></video>
<script src="/node_modules/${script}"></script>
<script src="/rivulet.js" data-signal="wss://signal.example"></script>
<script type="module">
  const video = document.querySelector("video");
  video.addEventListener("canplay", () => {
    video.playbackRate = ${PLAYBACK_RATE};
    video.play();
  }, { once: true });
  ${code}
</script>`);
  await waitFor(() => page.$eval("video", ({ ended }) => ended), {
    seconds: 120,
    otherwise: `${name} did not play to the end`,
  });
  return stage.sentBytes();
}

async function offloadOf(name: Name): Promise<number> {
  const stops: (() => Promise<unknown>)[] = [];
  try {
    const stage = await openCdnStage(
      { after: (stop) => stops.unshift(stop) },
      {
        mounts: { "/node_modules/": join(root, "node_modules") },
        files: longFiles(SEGMENTS),
        playlists: longPlaylists(SEGMENTS),
      },
    );
    const aloneBytes = await play(stage, name);
    return 1 - (await play(stage, name)) / aloneBytes;
  } finally {
    for (const stop of stops) await stop();
  }
}

const results = options.names.map((name) => ({ name, offloads: [] as number[] }));
for (let round = 0; round < options.rounds; round++)
  for (const { name, offloads } of results) offloads.push(await offloadOf(name));

printTable(
  ["Player", "offload"],
  results.map(({ name, offloads }) => [name, medianAndRange(offloads)]),
);
const fields = results.flatMap(({ name, offloads }) => Object.entries(metric(`${name}Offload`, offloads)));
console.log(JSON.stringify(Object.fromEntries(fields)));
