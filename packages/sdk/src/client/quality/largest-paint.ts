import { listen } from "../../platform/abort.ts";

const TYPE = "largest-contentful-paint";

/**
 * Calls `onFinal` with the Largest Contentful Paint of each view of this page, as web-vitals defines it. The function that
 * it returns ends the first view. That is why the library is not used: it reports on `visibilitychange`, which Chromium
 * fires after `pagehide`, when the page's last report has been sent.
 */
export function watchLargestPaint(onFinal: (lcpMs: number) => void): () => void {
  if (!globalThis.PerformanceObserver?.supportedEntryTypes?.includes(TYPE)) return () => undefined;
  const paints: PerformanceEntry[] = [];
  const observer = new PerformanceObserver((list) => paints.push(...list.getEntries()));
  observer.observe({ type: TYPE, buffered: true });
  /** For browsers without `visibility-state` entries. */
  const wasHidden = document.hidden && !isPrerendering();
  const ended = new AbortController();

  const end = () => {
    // A prerendered page is hidden, and has not been viewed yet.
    if (ended.signal.aborted || isPrerendering()) return;
    ended.abort();
    paints.push(...observer.takeRecords());
    observer.disconnect();
    const [navigation] = performance.getEntriesByType("navigation") as (PerformanceEntry & {
      activationStart?: number;
    })[];
    const shownMs = navigation?.activationStart ?? 0;
    const hidden = performance
      .getEntriesByType("visibility-state")
      .find(({ name, startTime }) => name === "hidden" && (shownMs === 0 || startTime > shownMs));
    const hiddenMs = hidden?.startTime ?? (wasHidden ? 0 : Number.POSITIVE_INFINITY);
    const largest = paints.filter(({ startTime }) => startTime < hiddenMs).pop();
    if (largest) onFinal(Math.max(0, largest.startTime - shownMs));
  };
  for (const type of ["keydown", "click"])
    listen(globalThis, type, ({ isTrusted }) => isTrusted && end(), { capture: true, until: ended.signal });
  // A page from the back/forward cache is painted whole in its first frame.
  addEventListener("pageshow", ({ persisted, timeStamp }) => {
    if (!persisted || document.hidden) return;
    const afterPaint = () => onFinal(performance.now() - timeStamp);
    requestAnimationFrame(() => requestAnimationFrame(afterPaint));
  });
  return end;
}

function isPrerendering(): boolean {
  return Boolean((document as { readonly prerendering?: boolean }).prerendering);
}
