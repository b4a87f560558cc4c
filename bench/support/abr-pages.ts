/**
 * Each player's script, and the code that plays `/film/` of `cdn`. `rivulet` is undefined in a plain page. The settings are the
 * defaults, but for the Network Information API, which does not see the bench's limit.
 */
const PLAYERS = {
  hls: [
    "hls.js/dist/hls.min.js",
    `const player = new Hls(rivulet && adapter.rivuletHls(rivulet));
    player.loadSource(cdn + "/film/master.m3u8");
    player.attachMedia(video);`,
  ],
  shaka: [
    "shaka-player/dist/shaka-player.compiled.js",
    `const player = new shaka.Player();
    player.configure({ abr: { useNetworkInformation: false } });
    await player.attach(video);
    if (rivulet) adapter.rivuletShaka(player, rivulet);
    player.load(cdn + "/film/index.mpd");`,
  ],
  dash: [
    "dashjs/dist/modern/umd/dash.all.min.js",
    `const player = dashjs.MediaPlayer().create();
    if (rivulet) adapter.rivuletDash(player, rivulet);
    player.initialize(video, cdn + "/film/index.mpd", true);`,
  ],
  videojs: [
    "video.js/dist/video.min.js",
    `const player = videojs(video, { html5: { vhs: { useNetworkInformationApi: false } } });
    if (rivulet) adapter.rivuletVideojs(player, rivulet);
    player.src(cdn + "/film/master.m3u8");`,
  ],
} as const;

export type AbrPlayer = keyof typeof PLAYERS;
export const ABR_PLAYERS = Object.keys(PLAYERS) as AbrPlayer[];

/** `cdn`: the video's origin. `options`: Rivulet's, or undefined for a page without it. The page has the global `video`. */
export function abrPage(player: AbrPlayer, cdn: string, options: object | undefined): string {
  const [script, code] = PLAYERS[player];
  return `<!doctype html><video muted autoplay width="640" height="360"></video><script src="/npm/${script}"></script>
<script type="module">
  import * as adapter from "/dist/${player}.js";
  const cdn = "${cdn}";
  const options = ${JSON.stringify(options)};
  const rivulet = options && new (await import("/dist/index.js")).Rivulet(options);
  await rivulet?.ready;
  window.video = document.querySelector("video");
  ${code}
</script>`;
}
