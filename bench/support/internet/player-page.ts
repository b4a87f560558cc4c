import { readFileSync } from "node:fs";
import { transform } from "esbuild";
import { bundlePage } from "../../../test/support/pages/bundle-page.ts";
import {
  type RunningTracker,
  startBittorrentTracker,
} from "../../../test/support/third-party/bittorrent-tracker.ts";
import { P2P_MEDIA_LOADER } from "../../../test/support/video/player-pages.ts";
import { type Site, STUN_URL, scriptTag, TRACKER_PORT, TRACKER_URL } from "./site.ts";
import { PAGE_HEAD } from "./stage.ts";

export const HLS = new URL("../../../node_modules/hls.js/dist/hls.min.js", import.meta.url);
const VIDEOJS = new URL("../../../node_modules/video.js/dist/video.min.js", import.meta.url);

/**
 * `service`: Rivulet without a manifest. What the manifest service fetches counts as origin traffic. `mapped`: with `--origin-map`.
 * `p2pml`: P2P Media Loader.
 */
export type Player = "rivulet" | "service" | "mapped" | "p2pml" | "plain";

export type Library = "hls" | "videojs";

export interface Stream {
  readonly folder: string;
  readonly player: Player;
  readonly playlist: string;
  /** Default: hls.js, the only one of the two that P2P Media Loader supports. */
  readonly library?: Library;
  /** For the player `rivulet`. */
  readonly manifest?: string;
  /** Further attributes of Rivulet's script tag. */
  readonly attributes?: string;
}

/** It serves all rounds, and ends with the process. */
let tracker: Promise<RunningTracker> | undefined;

/** Publishes a page that plays the stream, and returns its path. */
export async function publishPlayerPage(
  site: Site,
  stream: Stream,
  { uploads = true } = {},
): Promise<string> {
  const { folder, player, playlist, library = "hls" } = stream;
  const isP2pml = player === "p2pml";
  if (isP2pml) {
    tracker ??= startBittorrentTracker(TRACKER_PORT);
    await tracker;
  }
  const script = isP2pml ? "p2pml-player" : { hls: "player", videojs: "videojs-player" }[library];
  const bundle = await bundlePage(new URL(`page/${script}.ts`, import.meta.url), P2P_MEDIA_LOADER);
  site.publish(`/${script}.js`, (await transform(bundle, { minify: true })).code);
  site.publish(`/${library}.min.js`, readFileSync({ hls: HLS, videojs: VIDEOJS }[library]));
  const path = `${folder}${uploads ? "" : "-no-upload"}.html`;
  site.publish(
    path,
    `${PAGE_HEAD}<video muted autoplay></video><script src="/${library}.min.js"></script>
    ${isP2pml ? p2pmlSettings(uploads) : rivuletTags(site, stream, uploads)}
    <script type="module" src="/${script}.js"></script>`,
  );
  return `${path}?${new URLSearchParams({ playlist: site.cdnUrl + playlist })}`;
}

/** Those of the README. */
function rivuletTags(
  { cdnUrl }: Site,
  { player, manifest, attributes = "", library = "hls" }: Stream,
  uploads: boolean,
): string {
  if (player === "plain") return "";
  const all = `${attributes} ${uploads ? "" : 'data-upload="off"'}`;
  return `${scriptTag(player === "rivulet" ? cdnUrl + manifest : undefined, all)}<script src="/rivulet-${library}.js"></script>`;
}

/** Its defaults, except for the servers, which are public third-party ones. */
function p2pmlSettings(uploads: boolean): string {
  const core = {
    announceTrackers: [TRACKER_URL],
    rtcConfig: { iceServers: [{ urls: STUN_URL }] },
    isP2PUploadDisabled: !uploads,
  };
  return `<script type="application/json" id="p2pml">${JSON.stringify(core)}</script>`;
}
