import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import type { Ffmpeg } from "../live/find-ffmpeg.ts";
import { outsideUrlNote } from "./outside-urls.ts";
import { type Packaged, type PackageJob, PLAYLIST_NAME, packageFile } from "./package-file.ts";
import { badVideo, type Stream, type VideoSource } from "./source.ts";

/** The video of `--video`, ready to be served. */
export interface OwnVideo extends Stream {
  /** That of the file or folder. */
  readonly name: string;
  /** Present if `folder` is a temporary one that was made from this file. */
  readonly file?: Packaged & { readonly path: string };
  close(): Promise<void>;
}

type Tools = Pick<PackageJob, "signal" | "tell"> & { readonly ffmpeg: Ffmpeg | undefined };

const NO_FFMPEG =
  "needs ffmpeg, which was not found. Install it (apt-get install ffmpeg, brew install ffmpeg) or set FFMPEG_PATH; " +
  "a folder of HLS or DASH plays without it.";

/** Only reads the source. @throws RivuletError `bad-option`, in one line. */
export async function openOwnVideo(source: VideoSource, { ffmpeg, ...tools }: Tools): Promise<OwnVideo> {
  if (source.kind === "stream") {
    const { folder, playlist } = source;
    const note = await outsideUrlNote(source);
    if (note) tools.tell(note);
    return { folder, playlist, name: basename(folder), close: async () => {} };
  }
  const { path } = source;
  if (!ffmpeg) throw badVideo(path, NO_FFMPEG);
  const folder = await mkdtemp(join(tmpdir(), "rivulet-video-"));
  const close = (): Promise<void> => rm(folder, { recursive: true, force: true });
  try {
    // ffmpeg runs in the new folder.
    const job = { ...tools, path, folder, ffmpeg: { ...ffmpeg, path: resolve(ffmpeg.path) } };
    const file = { ...(await packageFile(job)), path };
    return { folder, playlist: PLAYLIST_NAME, name: basename(path), file, close };
  } catch (error) {
    await close();
    throw error;
  }
}
