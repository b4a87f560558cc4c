import { AUDIENCE_GOALS } from "./audiences.ts";
import { CALIBRATION_GOALS } from "./calibration.ts";
import { CATALOGUE_GOALS } from "./catalogue.ts";
import { COLLAPSE_GOALS } from "./collapses.ts";
import { DOWNLOAD_GOALS } from "./downloads.ts";
import { EVENT_GOALS } from "./events.ts";
import type { GoalWorld } from "./goal-world.ts";
import { OVERLAY_GOALS } from "./overlays.ts";
import { SHORT_VISIT_GOALS } from "./short-visits.ts";
import { SPELL_GOALS } from "./spells.ts";
import { TRACE_GOALS } from "./traces.ts";
import { VERDICT_GOALS } from "./verdicts.ts";

export const GOAL_WORLDS: readonly GoalWorld[] = [
  ...EVENT_GOALS,
  ...COLLAPSE_GOALS,
  ...SHORT_VISIT_GOALS,
  ...SPELL_GOALS,
  ...TRACE_GOALS,
  ...AUDIENCE_GOALS,
  ...CATALOGUE_GOALS,
  ...DOWNLOAD_GOALS,
  ...OVERLAY_GOALS,
  ...CALIBRATION_GOALS,
  ...VERDICT_GOALS,
];
