import type { StreamOptions } from "./api.ts";

export type AudioOptions = Pick<StreamOptions, "stereo" | "audioBitsPerSecond">;

/** All in bits a second. They are ceilings: below them the browser's congestion control follows the bandwidth. */
const FOR_720P = 1_500_000;
const FOR_ALL_VIDEOS = 4_500_000;
const MIN_BITRATE = 60_000;
/** Encoders stop at a few pixels. */
const MIN_HEIGHT = 90;

/** The range of Opus, in bits a second. */
export const AUDIO_BITRATES = { least: 6000, most: 510_000 } as const;
/** The browsers' own 64 kbit/s are audibly lossy for music. */
const FOR_STEREO = 128_000;

export interface Encoding {
  readonly active: boolean;
  readonly scaleResolutionDownBy?: number;
  readonly maxBitrate?: number | undefined;
}

/** `maxBitrate` is always named: undefined clears that of the slot's previous stream. */
export function audioEncoding({ stereo, audioBitsPerSecond }: AudioOptions): Encoding {
  return { active: true, maxBitrate: audioBitsPerSecond ?? (stereo ? FOR_STEREO : undefined) };
}

/** The encoding for a viewer's requested height, while this member sends `videos` videos in all. */
export function videoEncoding(
  source: { readonly width?: number; readonly height?: number },
  shownHeight: number,
  videos: number,
): Encoding {
  if (shownHeight === 0) return { active: false };
  // Not every track knows its size.
  const [width, height] = [source.width || 1280, source.height || 720];
  const scale = Math.max(1, height / Math.max(MIN_HEIGHT, shownHeight));
  // Low resolutions need more bits a pixel.
  const needed = FOR_720P * ((width * height) / scale ** 2 / (1280 * 720)) ** 0.75;
  const maxBitrate = Math.round(Math.max(MIN_BITRATE, Math.min(needed, FOR_ALL_VIDEOS / videos)));
  return { active: true, scaleResolutionDownBy: scale, maxBitrate };
}
