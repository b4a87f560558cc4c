import { mkdtempDisposableSync, readFileSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeNoise } from "#demo/assets/noise.ts";
import type { Size } from "#demo/assets/picture.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { runFfmpeg } from "../../ffmpeg.ts";

const PHOTO: Size = { width: 1920, height: 1200 };
/** Levels of 255. It gives a JPEG the two bits per pixel of a detailed photo. */
const GRAIN = 22;

/** RGBA pixels that look like land from above, and compress like a photo. */
export function paint(seed: number, { width, height }: Size): Uint8Array {
  const noise = makeNoise(seed % 16);
  const random = seededRandom(seed);
  const [left, top] = [random.next() * 256, random.next() * 256];
  const pixels = new Uint8ClampedArray(width * height * 4);
  for (let y = 0, at = 0; y < height; y++)
    for (let x = 0; x < width; x++) {
      const level = noise.clouds(left + x / 60, top + y / 60, 4);
      const grain = (random.next() - 0.5) * GRAIN;
      pixels[at++] = 300 * level - 30 + grain;
      pixels[at++] = 200 * level + 30 + grain;
      pixels[at++] = 140 - 90 * level + grain;
      pixels[at++] = 255;
    }
  return new Uint8Array(pixels.buffer);
}

/** One JPEG for each seed. */
export function jpegs(seeds: readonly number[], size: Size = PHOTO): Buffer[] {
  using folder = mkdtempDisposableSync(join(tmpdir(), "jpegs-"));
  const raw = join(folder.path, "frames.rgba");
  for (const seed of seeds) writeFileSync(raw, paint(seed, size), { flag: "a" });
  runFfmpeg([
    ...["-f", "rawvideo", "-pix_fmt", "rgba", "-s", `${size.width}x${size.height}`, "-i", raw],
    ...["-pix_fmt", "yuvj420p", "-q:v", "3", "-bitexact", "-start_number", "0", join(folder.path, "%d.jpg")],
  ]);
  return seeds.map((_, index) => readFileSync(join(folder.path, `${index}.jpg`)));
}

/** `count` seeds, from `first` on. */
export function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, index) => first + index);
}
