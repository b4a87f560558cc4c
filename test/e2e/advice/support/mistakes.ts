import type { CauseName } from "#sdk/protocol/index.ts";
import { broadcastNoise, packageVideo } from "#test/support/packagers.ts";
import { ADAPTER, GUIDE, HLS, player, RIVULET, type Setup, VIDEO } from "./owner-site.ts";

export interface Mistake extends Setup {
  readonly name: string;
  /** The console's one line. */
  readonly says: RegExp;
  /** A line that may precede it, while the server has not seen both viewers. */
  readonly earlier?: RegExp;
  /** What is set already, or is for other content. */
  readonly never?: RegExp;
  /** The set-up after following the advice, by the groups of `says`. Absent where other tests share with that set-up. */
  readonly fixed?: (...groups: string[]) => Setup;
  /** What the status page counts, if the page reaches the server. */
  readonly cause?: CauseName;
  /** What `rivulet check` says, if that is not `says`. False: it passes, since only a browser shows the mistake. */
  readonly check?: RegExp | false;
  readonly needsPeer?: boolean;
  /** The panel's script is among those that are missing. */
  readonly hasNoPanel?: boolean;
}

const DOWNLOADING = { originMap: [], origins: ["CDN"], manifestAllowPrivate: true };
const deferred = (tag: string) => tag.replace("<script", "<script defer");
const eager = GUIDE.replace("data-signal", 'data-engine-start="eager" data-signal');

/** A player that has no global, and loads segments with code of its own. */
const OWN_ENGINE = `<script type="module">
  import Engine from "/npm/hls.js/dist/hls.mjs";
  const engine = new Engine({ maxMaxBufferLength: 16, ...CONFIG });
  engine.loadSource("CDN/video/index.m3u8");
  engine.attachMedia(document.querySelector("video"));
</script>`;

const app = (entry: string, config: string) => `${VIDEO}${HLS}<script type="module">
  import { Rivulet } from "/sdk/${entry}.js";
  import { rivuletHls } from "/sdk/hls.js";
  window.rivulet = new Rivulet({ signal: "SIGNAL" });
  ${player(config).replace("<script>", "")}`;

const shaka = (
  code: string,
) => `${VIDEO}<script src="/npm/shaka-player/dist/shaka-player.compiled.js"></script>${RIVULET}
<script type="module">
  const player = new shaka.Player();
  await player.attach(document.querySelector("video"));
  let url = "CDN/video/index.mpd";
  ${code}
  await player.load(url);
</script>`;
const ATTACH_SHAKA = '(await import("/sdk/shaka.js")).rivuletShaka(player, Rivulet.current);';

const GAME =
  '<script>fetch("/game.data").then((got) => got.arrayBuffer()).then(() => (window.isLoaded = true))</script>';

const START_DASH = 'player.initialize(document.querySelector("video"), "CDN/video/index.mpd", true);';
const dash = (settings: string, start = START_DASH): Setup => ({
  playlist: "index.mpd",
  html: `${VIDEO}<script src="/npm/dashjs/dist/modern/umd/dash.all.min.js"></script>${RIVULET}<script type="module">
    import { rivuletDash } from "/sdk/dash.js";
    const player = dashjs.MediaPlayer().create();
    rivuletDash(player, Rivulet.current);
    player.updateSettings({ streaming: { utcSynchronization: { enabled: false }, ${settings} } });
    ${start}
  </script>`,
});
const BEHIND_EDGE = dash("delay: { liveDelayFragmentCount: 4 }");

const withLoader = (method: string) =>
  GUIDE.replace(
    player(),
    player(
      `loader: class extends Hls.DefaultConfig.loader { ${method}(...all) { super.${method}(...all) } }`,
    ),
  );

/** The first one runs without `--full`. */
export const MISTAKES: readonly Mistake[] = [
  {
    name: "the player's code before the tags",
    html: VIDEO + HLS + player() + RIVULET + ADAPTER,
    says: /player is created before rivulet-hls.js.* Move Rivulet's tags above/,
    never: /defer|own copy/,
    cause: "player-too-early",
  },
  {
    name: "no tag for the adapter",
    html: VIDEO + HLS + RIVULET + player(),
    says: /Add a script tag for rivulet-hls.js/,
    cause: "adapter-missing",
  },
  {
    name: "a session in the segments' names",
    session: "name",
    server: DOWNLOADING,
    needsPeer: true,
    says: /different URLs.* --manifest-ignore-path "(.*)"$/,
    cause: "urls-differ",
    fixed: (pattern) => ({ session: "name", server: { ...DOWNLOADING, manifestIgnorePath: [pattern] } }),
  },
  {
    name: "a map for another host",
    server: { originMap: ["http://localhost:8080/video/=FOLDER"] },
    says: /hashes video of http:\/\/localhost:8080, but this one is on CDN.* prefix CDN\/video\/\.$/,
    never: /--origin/,
    cause: "not-mapped",
  },
  {
    name: "a page that the server refuses, with a running engine",
    html: eager,
    server: { allowOrigins: ["https://www.example"] },
    says: /refuses pages of SITE.* --allow-origin SITE$/,
    never: /segments-unlisted|--origin-map/,
  },
  {
    name: "an MP4",
    html: VIDEO.replace(">", ' src="CDN/video/film.mp4">') + HLS + RIVULET + ADAPTER,
    playlist: "film.mp4",
    says: /film.mp4 is a plain video file.* Package it as HLS/,
    cause: "plain-video",
  },
  {
    name: "hls.js after the tags",
    html: VIDEO + RIVULET + ADAPTER + HLS + player(),
    says: /rivulet-hls.js runs before hls.js.* Load it after hls.js/,
    cause: "adapter-too-early",
  },
  {
    name: "defer on the tags",
    html: VIDEO + HLS + deferred(RIVULET) + deferred(ADAPTER) + player(),
    says: /player is created before.* Remove defer/,
    cause: "player-too-early",
  },
  {
    name: "no tag for rivulet.js",
    html: VIDEO + HLS + ADAPTER + player(),
    says: /but not rivulet.js.* Add its tag/,
    never: /--signal|new Rivulet/,
    hasNoPanel: true,
  },
  {
    name: "only the two named scripts",
    scripts: /^rivulet(-hls)?\.js$/,
    says: /Copy all rivulet\*\.js files/,
    hasNoPanel: true,
  },
  {
    // Browsers trust only `localhost` and 127.0.0.0/8, and this address reaches the same server.
    name: "plain HTTP",
    host: "[::ffff:127.0.0.1]",
    says: /over https/,
    check: /plain HTTP.* HTTPS/,
  },
  {
    name: "a map with the wrong folder",
    server: { originMap: ["CDN/=FOLDER"] },
    needsPeer: true,
    says: /is not in the folder of --origin-map. Check its prefix and target/,
    cause: "no-hashes",
  },
  {
    name: "a map for another path",
    server: { originMap: ["CDN/films/=FOLDER"] },
    needsPeer: true,
    says: /below no prefix of --origin-map, which has "CDN\/films\/"/,
    never: /--origins/,
    cause: "no-hashes",
  },
  {
    name: "no map",
    server: { originMap: [] },
    says: /hashes no video.* --origin-map CDN\/video\/=FOLDER,/,
    cause: "service-off",
  },
  {
    name: "two tabs",
    isOneBrowser: true,
    needsPeer: true,
    says: /tab of this browser.* private window/,
    check: false,
  },
  {
    name: "no CORS",
    cors: false,
    says: /CDN sends .* Send "Access-Control-Allow-Origin: SITE"/,
    cause: "no-cors",
  },
  {
    name: "no signaling server",
    isServerStopped: true,
    says: /No signaling server responds at SIGNAL.* Start rivulet-signal/,
    never: /--origin-map/,
    check: /cannot be reached.* that the server is running/,
  },
  {
    name: "a CSP without the server",
    csp: "connect-src 'self' CDN",
    says: /\(CSP\) blocks the signaling server. Add SIGNAL and http:\S+ to its connect-src/,
    check: /connect-src/,
    fixed: () => ({ csp: "connect-src 'self' SIGNAL http://127.0.0.1:*" }),
  },
  {
    name: "a session in the segments' queries",
    session: "query",
    server: DOWNLOADING,
    needsPeer: true,
    says: /different URLs.* --manifest-ignore-query (\w+)$/,
    cause: "urls-differ",
    fixed: (name) => ({ session: "query", server: { ...DOWNLOADING, manifestIgnoreQuery: [name] } }),
  },
  {
    name: "a session in the names of segments that a folder has",
    earlier: /is not in the folder/,
    session: "name",
    needsPeer: true,
    says: /different URLs.* --manifest-ignore-path "(.*)"$/,
    cause: "urls-differ",
    fixed: (pattern) => ({ session: "name", server: { manifestIgnorePath: [pattern] } }),
  },
  {
    name: "a download budget that is spent",
    server: DOWNLOADING,
    isBudgetSpent: true,
    needsPeer: true,
    says: /has paused hashing.* with --origin-map/,
    cause: "hashing-paused",
  },
  {
    name: "a large file without hashes",
    html: RIVULET + GAME,
    hasGame: true,
    says: /No manifest has hashes for SITE\/game.data.* Run `rivulet prepare`/,
    never: /player|video|--origin/,
    cause: "file-unlisted",
    check: false,
  },
  {
    name: "a large file that the manifest leaves out",
    html: RIVULET.replace("data-signal", 'data-manifest="/rivulet.json" data-signal') + GAME,
    hasGame: "left out",
    says: /No manifest has hashes for SITE\/game.data.* `--include \.\/game\.data`/,
    cause: "file-unlisted",
    check: /No net saving was found/,
  },
  {
    name: "an unknown header on the request for a large file",
    html:
      RIVULET.replace("data-signal", 'data-manifest="/rivulet.json" data-signal') +
      GAME.replace('"/game.data"', '"/game.data", { headers: { "x-tenant": "7", traceparent: "00" } }'),
    hasGame: "listed",
    says: /SITE\/game.data is requested with the header "x-tenant"/,
    cause: "personal-request",
    check: /No net saving was found/,
  },
  {
    name: "a player with an engine of its own",
    html: VIDEO + RIVULET + ADAPTER + OWN_ENGINE.replace("CONFIG", "{}"),
    says: /none of Rivulet's adapters.* give it (\(window\.rivuletHls .*?\}\))/,
    never: /window.Hls/,
    cause: "unknown-player",
    fixed: (config) => ({ html: VIDEO + RIVULET + ADAPTER + OWN_ENGINE.replace("CONFIG", config) }),
  },
  {
    name: "a header on each segment",
    html: GUIDE.replace(
      player(),
      player('xhrSetup(xhr, url) { xhr.open("GET", url); xhr.setRequestHeader("content-language", "en") }'),
    ),
    says: /sends the header "content-language"/,
    cause: "player-bypass",
    check: false,
  },
  {
    name: "an app without the adapter",
    html: app("lazy", ""),
    says: /Create the player with new Hls\((rivuletHls\(rivulet\))\)/,
    never: /script tag/,
    cause: "adapter-missing",
    check: false,
    fixed: (config) => ({ html: app("lazy", `...${config}`) }),
  },
  {
    name: "an app in one file without the adapter",
    html: app("index", ""),
    says: /Create the player with new Hls\((rivuletHls\(rivulet\))\)/,
    cause: "adapter-missing",
    check: false,
    hasNoPanel: true,
  },
  {
    name: "Shaka Player without its adapter",
    html: shaka(""),
    playlist: "index.mpd",
    says: /Call rivuletShaka/,
    never: /hls/,
    cause: "adapter-missing",
  },
  {
    name: "no mistake in the set-up, but viewers at different positions",
    html: GUIDE.replace(player(), player('startPosition: location.hash === "#1" ? 0 : 120')),
    needsPeer: true,
    // The larger of the two reasons, which depends on how soon the peer has connected.
    says: /No connected peer had these bytes|before peers could be asked/,
    never: /normal|patienceMs|Service Worker/,
    check: false,
  },
  {
    name: "a player that buffers too little",
    // The peer is elsewhere in the video. One lucky segment from it would count as sharing, if the player then stalls.
    html: GUIDE.replace(
      player(),
      player(
        'maxMaxBufferLength: 0.4, maxBufferLength: 0.4, startPosition: location.hash === "#1" ? 120 : 0',
      ),
    ),
    needsPeer: true,
    says: /buffers so little.* Let it buffer 4 segments/,
    cause: "short-buffer",
    never: /normal|patienceMs|Service Worker/,
    check: false,
  },
  {
    name: "a loader that sends its own requests",
    html: withLoader("openAndSendXhr"),
    says: /sends its own requests.* only wrap its (\w+)\(\)/,
    cause: "player-bypass",
    check: false,
    fixed: (method) => ({ html: withLoader(method) }),
  },
  {
    name: "Shaka Player's offline storage",
    html: shaka(
      `${ATTACH_SHAKA} url = (await new shaka.offline.Storage(player).store(url).promise).offlineUri;`,
    ),
    playlist: "index.mpd",
    says: /shaka.offline.Storage.* pass the manifest's URL to player.load/,
    cause: "player-bypass",
    check: false,
  },
  {
    name: "low-latency DASH",
    ...BEHIND_EDGE,
    video: (t) => broadcastNoise(t, "-ldash 1 -streaming 1 -frag_type every_frame"),
    says: /low-latency DASH.* without availabilityTimeComplete and availabilityTimeOffset/,
    cause: "player-bypass",
  },
];

/** These share. All but the first look like mistakes. */
export const HARMLESS: Readonly<Record<string, Setup>> = {
  "the guide's set-up": {},
  "the adapter before rivulet.js": { html: VIDEO + HLS + ADAPTER + RIVULET + player() },
  "dash.js's preload()": dash(
    "cacheInitSegments: true",
    `player.initialize(null, "CDN/video/index.mpd", true);
    player.preload();
    setTimeout(() => player.attachView(document.querySelector("video")), 2000);`,
  ),
  "Video.js and a SegmentBase MPD": {
    video: (t) => packageVideo(t, "Shaka Packager's SegmentBase, with HLS", 15),
    playlist: "a.mpd",
    html: `${VIDEO}<script src="/npm/video.js/dist/video.min.js"></script>${RIVULET}<script src="/rivulet-videojs.js"></script>
      <script>videojs(document.querySelector("video")).src({ src: "CDN/video/a.mpd", type: "application/dash+xml" })</script>`,
  },
};
