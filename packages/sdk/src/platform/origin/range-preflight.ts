import { isCrossOrigin } from "../urls.ts";

/**
 * Whether a script's Range header costs a CORS preflight for another origin, as it does before Chromium 99, Firefox 117 and
 * Safari 16. Many CDNs refuse that preflight.
 *
 * No API shows this, and Samsung's TVs do not name Chromium in their user agent. But `roundRect` came with the same releases of
 * Chromium and Safari. Its polyfill does not count.
 */
export function preflightsRanges(): boolean {
  // Safari's workers have it since 16.4, and Node has no CORS.
  if (typeof Path2D === "undefined") return "importScripts" in globalThis;
  const firefox = /Firefox\/(\d+)/.exec(globalThis.navigator?.userAgent)?.[1];
  return Number(firefox) < 117 || !String(Path2D.prototype.roundRect).includes("[native code]");
}

/** Whether a Range header would cost a preflight for this URL. */
export function rangeNeedsPreflight(url: string): boolean {
  return isCrossOrigin(url) && preflightsRanges();
}
