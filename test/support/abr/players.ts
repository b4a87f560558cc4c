/** Each player's library in node_modules, the tag of its adapter if it has one, and the playlist that it gets. */
export const PLAYERS = {
  hls: { name: "hls.js", library: "hls.js/dist/hls.min.js", tag: "rivulet-hls.js", playlist: "master.m3u8" },
  shaka: {
    name: "Shaka Player",
    library: "shaka-player/dist/shaka-player.compiled.js",
    tag: undefined,
    playlist: "index.mpd",
  },
  dash: {
    name: "dash.js",
    library: "dashjs/dist/modern/umd/dash.all.min.js",
    tag: undefined,
    playlist: "index.mpd",
  },
  videojs: {
    name: "Video.js",
    library: "video.js/dist/video.min.js",
    tag: "rivulet-videojs.js",
    playlist: "master.m3u8",
  },
} as const;

export type Player = keyof typeof PLAYERS;
export const PLAYER_IDS = Object.keys(PLAYERS) as Player[];
