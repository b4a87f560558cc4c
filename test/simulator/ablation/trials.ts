import { CROWD_TRIALS } from "./crowd-trials.ts";
import { FILE_TRIALS } from "./file-trials.ts";
import { VIDEO_TRIALS } from "./video-trials.ts";

export const TRIALS = { ...FILE_TRIALS, ...CROWD_TRIALS, ...VIDEO_TRIALS };

export type TrialName = keyof typeof TRIALS;
