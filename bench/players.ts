// The offload of a second VOD viewer in hls.js, Shaka Player, dash.js and Video.js, by the CDN's log.
import { join } from "node:path";
import { parseArgs } from "node:util";
import { root } from "../scripts/root.ts";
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

const FILES = longFiles(SEGMENTS);

/** Returns the CDN's bytes and requests for media while a new viewer played the whole video. */
async function play(stage: CdnStage, name: Name): Promise<{ bytes: number; requests: number }> {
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
  // dash.js may pause half a second before the end (`seekDurationBackoff`), so `ended` can stay false.
  await waitFor(() => page.$eval("video", ({ currentTime, duration }) => currentTime > duration - 1), {
    seconds: 120,
    otherwise: `${name} did not play to the end`,
  });
  const requests = Object.keys(FILES).flatMap((file) => stage.origin.log.requests(`/assets/${file}`));
  return { bytes: stage.sentBytes(), requests: requests.length };
}

async function measure(name: Name): Promise<{ offload: number; requestRatio: number }> {
  const stops: (() => Promise<unknown>)[] = [];
  try {
    const stage = await openCdnStage(
      { after: (stop) => stops.unshift(stop) },
      {
        mounts: { "/node_modules/": join(root, "node_modules") },
        files: FILES,
        playlists: longPlaylists(SEGMENTS),
      },
    );
    const alone = await play(stage, name);
    const second = await play(stage, name);
    return { offload: 1 - second.bytes / alone.bytes, requestRatio: second.requests / alone.requests };
  } finally {
    for (const stop of stops) await stop();
  }
}

const results = options.names.map((name) => ({
  name,
  offloads: [] as number[],
  requestRatios: [] as number[],
}));
for (let round = 0; round < options.rounds; round++)
  for (const { name, offloads, requestRatios } of results) {
    const { offload, requestRatio } = await measure(name);
    offloads.push(offload);
    requestRatios.push(requestRatio);
  }

printTable(
  ["Player", "offload", "request ratio"],
  results.map(({ name, offloads, requestRatios }) => [
    name,
    medianAndRange(offloads),
    medianAndRange(requestRatios),
  ]),
);
const fields = results.flatMap(({ name, offloads, requestRatios }) =>
  Object.entries({ ...metric(`${name}Offload`, offloads), ...metric(`${name}RequestRatio`, requestRatios) }),
);
console.log(JSON.stringify(Object.fromEntries(fields)));
