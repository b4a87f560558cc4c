import { readFileSync } from "node:fs";
import type { RivuletStats } from "#sdk/entries/index.ts";
import { isAccessCheck } from "#test/support/withhold.ts";
import { holdResponses } from "../../../support/hold-responses.ts";
import { blankPage, openStage, type Viewer } from "../../../support/pages/stage.ts";
import { fetchAll, stats } from "../../../support/pages/visit.ts";
import { isFromBusyMachine } from "./hls-errors.ts";
import { untilReceived } from "./peer-bytes.ts";
import { mediaFiles, mediaPlaylists } from "./player-page-media.ts";

/** How a page makes each player. */
export const PLAYERS = {
  hls: {
    script: "hls.js/dist/hls.min.js",
    source: "segments.m3u8",
    tags: '<script src="/sdk/rivulet-hls.js"></script>',
    make: ({ settings = "{}", prepare = "", setup = "" }: OwnCode) => `
      ${prepare}
      const player = new Hls(${settings});
      player.on(Hls.Events.ERROR, (_, data) => {
        if (!(${isFromBusyMachine})(data)) errors.push(data.details + ": " + data.error);
      });
      ${setup}
      player.loadSource(source);
      player.attachMedia(video);`,
  },
  shaka: {
    script: "shaka-player/dist/shaka-player.compiled.js",
    source: "segments.m3u8",
    tags: "",
    make: ({ settings = "{}", prepare = "", setup = "" }: OwnCode) => `
      const { rivuletShaka } = await import("/sdk/shaka.js");
      const player = new shaka.Player();
      await player.attach(video);
      player.configure(${settings});
      player.addEventListener("error", ({ detail }) => errors.push("error " + detail.code));
      ${prepare}
      rivuletShaka(player, Rivulet.current);
      ${setup}
      // The first frame is at 0.08 s. Before that Shaka may empty its buffer, and then needs all segments immediately.
      await player.load(source, 0.1);`,
  },
  dash: {
    script: "dashjs/dist/modern/umd/dash.all.min.js",
    source: "segments.mpd",
    tags: "",
    make: ({ settings = "{}", prepare = "", setup = "" }: OwnCode) => `
      const { rivuletDash } = await import("/sdk/dash.js");
      const player = dashjs.MediaPlayer().create();
      ${prepare}
      rivuletDash(player, Rivulet.current);
      player.updateSettings({ debug: { logLevel: 0 }, streaming: ${settings} });
      player.on("error", ({ error }) => errors.push("error " + error.code));
      ${setup}
      player.initialize(video, source, false);`,
  },
};

export type PlayerKind = keyof typeof PLAYERS;

/** A page's own code for its player. */
export interface OwnCode {
  readonly settings?: string;
  /** What it does before Rivulet comes to the player. */
  readonly prepare?: string;
  /** What it does with the `player` before that is given the video. */
  readonly setup?: string;
  /** Where the package of the player is, when it is not the project's own. */
  readonly folder?: URL;
}

/** A request for a part of the video, as the origin had it. */
export interface AskedSegment {
  readonly url: string;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
}

export interface Watched {
  readonly ended: boolean;
  readonly errors: readonly string[];
  /** What the page's own code put into `heard`. */
  readonly heard: readonly unknown[];
  readonly asked: readonly AskedSegment[];
  readonly stats: RivuletStats;
  readonly console: readonly string[];
}

declare const window: Window & { readonly watched: Promise<Pick<Watched, "ended" | "errors" | "heard">> };

const LATER_SEGMENTS = [2, 3, 4].flatMap((number) => [`video-${number}.m4s`, `audio-${number}.m4s`]);

export const MODULES = new URL("../../../../node_modules/", import.meta.url);

/** A site whose pages set their players up in ways of their own, and one viewer who has the video and stays. */
export async function openOwnSettingsStage() {
  const files = mediaFiles();
  const stage = await openStage({ sizes: {}, files });
  const put = (path: string, text: string) => stage.origin.files.set(path, new TextEncoder().encode(text));
  for (const [name, text] of Object.entries(mediaPlaylists())) put(`/assets/${name}`, text);
  const asked: AskedSegment[] = [];
  stage.origin.server.on("request", ({ url = "", method, headers }) => {
    if (method === "GET" && /^\/assets\/.*\.(m4s|mp4)/.test(url) && !isAccessCheck(headers))
      asked.push({ url, headers });
  });
  let pages = 0;

  const open = async (kind: PlayerKind, own: OwnCode): Promise<Viewer> => {
    const { script, source, tags, make } = PLAYERS[kind];
    const [, file = ""] = /^[^/]+\/(.*)/.exec(script) ?? [];
    const path = `/${kind}-${++pages}`;
    stage.origin.files.set(
      `${path}.js`,
      readFileSync(own.folder ? new URL(file, own.folder) : new URL(script, MODULES)),
    );
    put(
      `${path}.html`,
      `<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">
<script src="${path}.js"></script>
<script src="/sdk/rivulet.js" data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"></script>${tags}
<video muted></video>
<script type="module">
const video = document.querySelector("video");
const source = "/assets/${source}";
const errors = [];
const heard = [];
async function until(isDone) {
  for (let turn = 0; !isDone() && errors.length === 0; turn++) {
    if (turn > 1200) errors.push("Not true at " + video.currentTime + " s: " + isDone);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}
const isLoaded = () => video.buffered.length > 0 && video.buffered.end(video.buffered.length - 1) > video.duration - 1;
window.watched = (async () => {
  await Rivulet.current.ready;
  await until(() => Rivulet.current.stats.peers.length > 0);
  ${make(own)}
  await until(isLoaded);
  video.playbackRate = 8;
  // dash.js may pause at the MPD's duration, 10 ms before the end of the media.
  await until(() => {
    if (video.paused && !video.ended) video.play().catch(() => undefined);
    return video.ended;
  });
  return { ended: video.ended, errors, heard };
})();
</script>`,
    );
    return stage.open(`${path}.html`);
  };

  // It serves the viewers of all tests.
  put("/seeder.html", blankPage(stage.signalUrl, 'data-store="memory" data-max-upload-ratio="Infinity"'));
  const seeder = await stage.open("/seeder.html");
  await seeder.page.evaluate("Rivulet.current.ready");
  await fetchAll(seeder, LATER_SEGMENTS);

  /** `peerBytes`: what the other viewer must send. */
  async function watch(kind: PlayerKind, own: OwnCode, peerBytes = 0): Promise<Watched> {
    asked.length = 0;
    const viewer = await open(kind, own);
    try {
      const watched = await viewer.page.evaluate(() => window.watched);
      if (watched.errors.length === 0) await untilReceived(viewer, peerBytes);
      return { ...watched, asked: [...asked], stats: await stats(viewer), console: viewer.console };
    } finally {
      await viewer.close();
    }
  }

  return {
    close: () => stage.close(),
    /** Has a new viewer watch the video to its end. */
    watch: (kind: PlayerKind, own: OwnCode) => watch(kind, own),
    /** As `watch`, but all segments after the first ones must come from the other viewer. */
    watchFromPeer(kind: PlayerKind, own: OwnCode): Promise<Watched> {
      holdResponses(stage.origin, ...LATER_SEGMENTS.map((name) => `/assets/${name}`));
      const bytes = LATER_SEGMENTS.reduce((sum, name) => sum + (files[name]?.byteLength ?? 0), 0);
      return watch(kind, own, bytes).finally(() => stage.origin.faults.clear());
    },
  };
}
