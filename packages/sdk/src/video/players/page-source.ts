import { second } from "../../base/time.ts";
import { warnOfMistake, warnOfOtherVersion } from "../../platform/console.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import { scriptMissing } from "../../protocol/advice/player-advice.ts";
import type { SegmentSource } from "./segment-source.ts";

declare const window: {
  readonly Rivulet?: { readonly version?: string; readonly current?: SegmentSource };
};

/** A tag with `async`, or one that a tag manager adds, comes within this time. */
const LATE_MS = 10 * second;
let isAwaited = false;

/** The instance of the page's `rivulet.js`. */
export function pageSource(): SegmentSource | undefined {
  const { current, version } = window.Rivulet ?? {};
  if (current) warnOfOtherVersion("rivulet.js", version);
  else if (!isAwaited) setTimeout(() => window.Rivulet ?? tell(scriptMissing()), LATE_MS);
  isAwaited = true;
  return current;
}

/** For a mistake that only an adapter's script can see. */
export function tell(advice: Advice): void {
  warnOfMistake("bad-option", `${advice.why} ${advice.fix}`);
}
