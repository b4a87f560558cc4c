/**
 * Calls `onEnd` when the page is about to end, and `onHidden` then and when it is hidden, because phones end hidden
 * pages without an event. The function that it returns stops that. Outside a page nothing is called.
 */
export function watchPageEnd({
  onEnd,
  onHidden = () => undefined,
}: {
  readonly onEnd: () => void;
  readonly onHidden?: () => void;
}): () => void {
  const page = globalThis.document;
  const end = () => {
    onEnd();
    onHidden();
  };
  const onVisibility = () => page?.visibilityState === "hidden" && onHidden();
  globalThis.addEventListener?.("pagehide", end);
  page?.addEventListener?.("visibilitychange", onVisibility);
  return () => {
    globalThis.removeEventListener?.("pagehide", end);
    page?.removeEventListener?.("visibilitychange", onVisibility);
  };
}

/** True while the page is hidden, and in listeners of `pagehide`, which may come first. */
export function isPageEnding(): boolean {
  return globalThis.document?.visibilityState === "hidden" || globalThis.event?.type === "pagehide";
}
