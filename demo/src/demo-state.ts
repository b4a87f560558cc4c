import type { LiveRivulet, LiveStats } from "./panel/live.ts";

/** The page's state in `<html data-demo>`, which `npm start -- --viewers` and the tests read. */
export type DemoState = "loading" | "complete" | "failed";

declare global {
  interface Window {
    /** The page's latest stats, for the same readers. */
    rivuletDemoStats?: () => LiveStats;
  }
}

export function markDemo(state: DemoState): void {
  document.documentElement.dataset.demo = state;
}

/** The same as a number, 0 to 1: `<html data-demo-progress>`. */
export function markProgress(ratio: number): void {
  document.documentElement.dataset.demoProgress = Math.min(1, ratio).toFixed(3);
}

export function exposeStats(rivulet: LiveRivulet): void {
  window.rivuletDemoStats = () => rivulet.stats;
}
