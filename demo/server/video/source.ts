import { readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { RivuletError } from "../../../packages/sdk/src/base/errors.ts";

/** HLS or DASH on disk. */
export interface Stream {
  readonly folder: string;
  /** The name of the playlist or MPD in `folder`. */
  readonly playlist: string;
}

/** What `--video` names. Paths are absolute. */
export type VideoSource =
  { readonly kind: "file"; readonly path: string } | ({ readonly kind: "stream" } & Stream);

const PLAYLIST = /\.(m3u8|mpd)$/i;

/** @throws RivuletError `bad-option`, in one line. */
export async function findSource(given: string, workingDir: string): Promise<VideoSource> {
  const path = resolve(workingDir, given);
  try {
    if ((await stat(path)).isDirectory()) return { kind: "stream", ...(await streamIn(path)) };
    if (!PLAYLIST.test(path)) return { kind: "file", path };
    if ((await rankOf(path)) === undefined) throw badVideo(path, "is not an HLS playlist or a DASH MPD.");
    return { kind: "stream", folder: dirname(path), playlist: basename(path) };
  } catch (error) {
    if (error instanceof RivuletError) throw error;
    const { code } = error as NodeJS.ErrnoException;
    throw badVideo(path, code === "ENOENT" ? "does not exist." : `cannot be read (${code}).`);
  }
}

/** JSON's quotes keep a name with a line break on one line. */
export function badVideo(path: string, problem: string): RivuletError {
  return new RivuletError("bad-option", `--video: ${JSON.stringify(path)} ${problem}`);
}

async function streamIn(folder: string): Promise<Stream> {
  const names = (await readdir(folder)).filter((name) => PLAYLIST.test(name) && !name.startsWith("."));
  let best: { playlist: string; rank: number } | undefined;
  for (const playlist of names.sort()) {
    const rank = await rankOf(join(folder, playlist));
    if (rank !== undefined && (!best || rank < best.rank)) best = { playlist, rank };
  }
  if (best) return { folder, playlist: best.playlist };
  throw badVideo(folder, "has no .m3u8 or .mpd playlist. Name the playlist's own folder, or a video file.");
}

/** Lower is better: a media playlist may be one track of a master playlist or an MPD. Undefined if it is none of these. */
async function rankOf(path: string): Promise<number | undefined> {
  const text = await readFile(path, "utf8");
  if (/\.mpd$/i.test(path)) return text.includes("<MPD") ? 1 : undefined;
  if (!text.includes("#EXTM3U")) return undefined;
  return text.includes("#EXT-X-STREAM-INF") ? 0 : 2;
}
