import { type VideoOptions, type VideoSegment, videoSite } from "../video-site.ts";
import type { Player, Stream } from "./player-page.ts";
import type { Site } from "./site.ts";

/** All paths are the site's. */
export interface PublishedVideo {
  readonly stream: Stream;
  /** Of all files, playlists too. */
  readonly paths: readonly string[];
  readonly segments: readonly VideoSegment[];
}

/** Publishes a video in a new folder, so that no cache and no peer has it. */
export async function publishVideo(
  site: Site,
  player: Player,
  options: VideoOptions,
): Promise<PublishedVideo> {
  const folder = site.newFolder(player === "mapped");
  const { files, manifest, playlist, segments } = await videoSite(options);
  for (const [path, bytes] of files) site.publish(folder + path, bytes);
  return {
    stream: { folder, player, manifest: folder + manifest, playlist: folder + playlist },
    paths: [...files.keys()].map((path) => folder + path),
    segments: segments.map((segment) => ({ ...segment, path: folder + segment.path })),
  };
}
