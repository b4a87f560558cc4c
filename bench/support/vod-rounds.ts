import type { Engine } from "../../test/support/video/engines.ts";
import type { BenchOptions } from "./bench-options.ts";
import { openMedia } from "./media-library.ts";
import type { MediaRecipe } from "./media-recipes.ts";
import { printRound } from "./print-round.ts";
import { type Round, type RoundOptions, swarmRound } from "./swarm-round.ts";
import { type VideoSite, videoSite } from "./video-site.ts";
import { openVideoStage } from "./video-stage.ts";

/** One case of the bench: which video, and how it is watched. */
export interface VodCase {
  /** The name of its rounds in the output, after the engine's. */
  readonly label: string;
  readonly recipe: MediaRecipe;
  readonly playlist: BenchOptions["playlist"];
  readonly watched: Omit<RoundOptions, "stage" | "video" | "engine">;
}

/** All runs of a case, the engines alternating; each engine's rounds in order. */
export async function vodRounds(
  options: BenchOptions,
  { label, recipe, playlist, watched }: VodCase,
): Promise<{ readonly site: VideoSite; readonly rounds: ReadonlyMap<Engine, readonly Round[]> }> {
  const { engines, runs, segments, verbose } = options;
  const site = await videoSite({ media: await openMedia(recipe), segments, playlist });
  const stage = await openVideoStage({ engines, files: site.files });
  const rounds = new Map<Engine, Round[]>(engines.map((engine) => [engine, []]));
  try {
    for (let run = 0; run < runs; run++)
      for (const [engine, list] of rounds) {
        const round = await swarmRound({ ...watched, stage, video: site, engine });
        list.push(round);
        printRound({ label: `${engine} ${label}`, round, segments: site.segments, verbose });
      }
  } finally {
    await stage.close();
  }
  return { site, rounds };
}
