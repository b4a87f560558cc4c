import { randomUUID } from "node:crypto";
import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { seededRandom } from "../../packages/sdk/src/base/random.ts";
import { makeNoise } from "./noise.ts";
import { Picture, type Size } from "./picture.ts";
import { encodePng } from "./png.ts";
import { aurora } from "./scenes/aurora.ts";
import { DAWN, SCENES, type Scene, scatterStars } from "./scenes/index.ts";
import { ridges } from "./scenes/ridges.ts";
import { sea } from "./scenes/sea.ts";
import { terrainStl } from "./terrain.ts";

/** Change it whenever a scene changes: an older set is then made again. */
export const EDITION = "6";
export const GENERATED_DIR = join(import.meta.dirname, "../public/generated");
const SEED = 2024;
const SIZE = { width: 1600, height: 1000 };
/** Levels of 255. Enough to hide banding, and what gives each PNG its weight of about 2 MB. */
const GRAIN = 2.6;

/** Light ones of their own: the start page should not fetch two megabytes for a card. */
const COVER_SIZE = { width: 640, height: 360 };
const COVERS: readonly Scene[] = [
  { name: "gallery", shader: sea, grain: 0.6 },
  { name: "video", shader: (noise, aspect) => ridges(noise, aspect, DAWN), grain: 0.6 },
  { name: "live", shader: (noise) => aurora(noise), stars: { count: 200, downTo: 0.46 }, grain: 0.6 },
];

export interface GenerateProgress {
  readonly name: string;
  readonly done: number;
  readonly of: number;
}

export interface GenerateOptions {
  /** Of each image's width and height. The time grows with its square. */
  readonly scale?: number;
  readonly onProgress?: (progress: GenerateProgress) => void;
  /** The folder for unfinished files, for a caller that may have to remove it. */
  readonly draft?: string | undefined;
}

/**
 * Makes the gallery's files in `dir`/gallery and the start page's covers in `dir`/covers, unless this edition of them
 * is already there. Takes a few seconds, once.
 */
export async function ensureGenerated(dir: string, options: GenerateOptions = {}): Promise<void> {
  if (await isGenerated(dir)) return;
  await rm(dir, { recursive: true, force: true });
  // Another demo may start at the same time: the files of the first to finish stay, since it serves them already.
  const { draft = draftOf(dir) } = options;
  try {
    await generate(draft, options);
    await rename(draft, dir);
  } catch (error) {
    await rm(draft, { recursive: true, force: true });
    if (!(await isGenerated(dir))) throw error;
  }
}

export async function isGenerated(dir: string): Promise<boolean> {
  return (await readFile(join(dir, "edition"), "utf8").catch(() => "")) === EDITION;
}

export function draftOf(dir: string): string {
  return `${dir}-${randomUUID()}`;
}

async function generate(dir: string, { scale = 1, onProgress }: GenerateOptions): Promise<void> {
  const scaled = ({ width, height }: Size): Size => ({
    width: Math.round(width * scale),
    height: Math.round(height * scale),
  });
  const gallery = join(dir, "gallery");
  const covers = join(dir, "covers");
  await mkdir(gallery, { recursive: true });
  await mkdir(covers);
  const of = SCENES.length + 2;
  for (const [index, scene] of SCENES.entries()) {
    onProgress?.({ name: `${scene.name}.png`, done: index, of });
    await writeFile(join(gallery, `${scene.name}.png`), drawScene(scene, scaled(SIZE), SEED + index));
  }
  onProgress?.({ name: "terrain.stl", done: SCENES.length, of });
  await writeFile(join(gallery, "terrain.stl"), terrainStl(SEED + SCENES.length));
  onProgress?.({ name: "covers", done: SCENES.length + 1, of });
  for (const [index, scene] of COVERS.entries()) {
    await writeFile(join(covers, `${scene.name}.png`), drawScene(scene, scaled(COVER_SIZE), SEED + index));
  }
  await writeFile(join(dir, "edition"), EDITION);
}

function drawScene(scene: Scene, size: Size, seed: number): Buffer {
  const random = seededRandom(seed);
  const picture = new Picture(size).paint(scene.shader(makeNoise(seed), size.width / size.height));
  if (scene.stars) scatterStars(picture, scene.stars, random);
  return encodePng(size, picture.toBytes(scene.grain ?? GRAIN, random));
}
