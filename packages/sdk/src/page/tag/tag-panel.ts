import type { BaseRivulet } from "../base-rivulet.ts";
import type { TagVisit } from "./tag-visit.ts";

interface PanelScript {
  togglePanel(source: BaseRivulet | undefined, focus?: boolean): void;
}

/** Shows or hides the panel of the script tag's instance. */
export async function togglePanel({ scripts, current }: TagVisit, focus?: boolean): Promise<void> {
  ((await scripts.load("panel")) as PanelScript).togglePanel(current, focus);
}
