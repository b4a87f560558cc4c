// The four players behind one interface. It runs in the page. None uses the Network Information API, which does not see a `Link`.
import type * as dashjs from "dashjs";
import type Hls from "hls.js";
import type shaka from "shaka-player";
import type videojs from "video.js";
import type { SegmentSource } from "#sdk/video/players/segment-source.ts";
import type { Player } from "./players.ts";

declare const window: {
  readonly Hls: typeof Hls;
  readonly shaka: typeof shaka;
  readonly dashjs: typeof dashjs;
  readonly videojs: typeof videojs;
  readonly Rivulet?: { readonly current: SegmentSource };
};

export interface PlayerSettings {
  /** The buffer target. Default: the player's own. */
  readonly bufferSeconds?: number;
  /**
   * Leaves less to chance: Shaka Player decides every second instead of every 8, dash.js replaces no buffered segment, and
   * Video.js starts at 1 Mbit/s instead of 4.
   */
  readonly isRepeatable?: boolean;
}

export interface Controls {
  load(url: string): unknown;
  setBuffer(seconds: number): void;
  /** As a quality menu does. Undefined is "Auto". */
  choose(kbit: number | undefined): void;
  destroy(): unknown;
}

type Create = (video: HTMLVideoElement, settings: PlayerSettings) => Promise<Controls>;

const createHls: Create = async (video) => {
  const player = new window.Hls();
  return {
    load(url) {
      player.loadSource(url);
      player.attachMedia(video);
    },
    setBuffer: (seconds) =>
      Object.assign(player.config, { maxBufferLength: seconds, maxMaxBufferLength: seconds }),
    choose(kbit) {
      player.loadLevel = player.levels.findIndex(({ bitrate }) => bitrate / 1000 === kbit);
    },
    destroy: () => player.destroy(),
  };
};

const createShaka: Create = async (video, { isRepeatable }) => {
  const player = new window.shaka.Player();
  player.configure({ abr: { useNetworkInformation: false, ...(isRepeatable && { switchInterval: 1 }) } });
  await player.attach(video);
  if (window.Rivulet)
    (await import("#sdk/video/players/shaka.ts")).rivuletShaka(player, window.Rivulet.current);
  return {
    load: (url) => player.load(url),
    setBuffer: (bufferingGoal) => player.configure({ streaming: { bufferingGoal } }),
    choose(kbit) {
      const track = player.getVariantTracks().find(({ bandwidth }) => bandwidth / 1000 === kbit);
      player.configure({ abr: { enabled: !track } });
      if (track) player.selectVariantTrack(track);
    },
    destroy: () => player.destroy(),
  };
};

const createDash: Create = async (video, { isRepeatable }) => {
  const player = window.dashjs.MediaPlayer().create();
  if (window.Rivulet)
    (await import("#sdk/video/players/dash.ts")).rivuletDash(player, window.Rivulet.current);
  // Its default clock is a public server.
  player.updateSettings({ streaming: { utcSynchronization: { enabled: false } } });
  if (isRepeatable) player.updateSettings({ streaming: { buffer: { fastSwitchEnabled: false } } });
  return {
    load: (url) => player.initialize(video, url, true),
    setBuffer: (seconds) =>
      player.updateSettings({
        streaming: { buffer: { bufferTimeDefault: seconds, bufferTimeAtTopQuality: seconds } },
      }),
    choose(kbit) {
      player.updateSettings({ streaming: { abr: { autoSwitchBitrate: { video: !kbit } } } });
      if (kbit) player.setRepresentationForTypeById("video", `${kbit}`);
    },
    destroy: () => player.destroy(),
  };
};

interface Vhs {
  readonly playlists: {
    readonly main: { readonly playlists: readonly { attributes: { BANDWIDTH: number } }[] };
  };
  selectPlaylist: () => unknown;
}

const createVideojs: Create = async (video, { isRepeatable }) => {
  const player = window.videojs(video, {
    // Its controls would take most of the page's CPU time.
    children: ["mediaLoader"],
    html5: {
      vhs: { overrideNative: true, useNetworkInformationApi: false, ...(isRepeatable && { bandwidth: 1e6 }) },
    },
  });
  let auto: Vhs["selectPlaylist"] | undefined;
  return {
    load: (src) => player.src({ src, type: "application/x-mpegURL" }),
    // For all players of the page.
    setBuffer: (seconds) =>
      Object.assign(Reflect.get(window.videojs, "Vhs"), {
        GOAL_BUFFER_LENGTH: seconds,
        MAX_GOAL_BUFFER_LENGTH: seconds,
        // It switches up only with more buffer than this, which by default grows to 30 s.
        MAX_BUFFER_LOW_WATER_LINE: 0,
      }),
    // Enabling a quality level would empty the buffer, and so stall by chance.
    choose(kbit) {
      const vhs: Vhs = Reflect.get(player.tech(true), "vhs");
      auto ??= vhs.selectPlaylist;
      const chosen = vhs.playlists.main.playlists.find(
        ({ attributes }) => attributes.BANDWIDTH / 1000 === kbit,
      );
      vhs.selectPlaylist = chosen ? () => chosen : auto;
    },
    destroy: () => player.dispose(),
  };
};

export const CREATE: Readonly<Record<Player, Create>> = {
  hls: createHls,
  shaka: createShaka,
  dash: createDash,
  videojs: createVideojs,
};
