/** All in bits a second. They are ceilings: below them the browser's congestion control follows the line. */
const FOR_720P = 1_500_000;
const FOR_ALL_PICTURES = 4_500_000;
const LEAST = 60_000;
/** Encoders stop at a few pixels. */
const LEAST_HEIGHT = 90;

export interface Encoding {
  readonly active: boolean;
  readonly scaleResolutionDownBy?: number;
  readonly maxBitrate?: number;
}

/** How to encode for a viewer who shows so many lines, while this member sends so many pictures in all. */
export function videoEncoding(
  source: { readonly width?: number; readonly height?: number },
  shownHeight: number,
  pictures: number,
): Encoding {
  if (shownHeight === 0) return { active: false };
  // Not every track knows its size.
  const [width, height] = [source.width || 1280, source.height || 720];
  const scale = Math.max(1, height / Math.max(LEAST_HEIGHT, shownHeight));
  // Small pictures need more bits a pixel.
  const needed = FOR_720P * ((width * height) / scale ** 2 / (1280 * 720)) ** 0.75;
  const maxBitrate = Math.round(Math.max(LEAST, Math.min(needed, FOR_ALL_PICTURES / pictures)));
  return { active: true, scaleResolutionDownBy: scale, maxBitrate };
}
