// What Chromium 85 lacks of `AbortSignal`. A polyfill would change the page's globals.

/** `controller.abort(reason)`, for a controller of Rivulet's own. */
export function abortWith(controller: AbortController, reason: unknown): void {
  const { signal } = controller;
  if (!("reason" in signal || controller.signal.aborted)) Object.assign(signal, { reason });
  controller.abort(reason);
}

/** `signal.reason` of an aborted signal. */
export function abortReason(signal: AbortSignal | null | undefined): unknown {
  const reason: unknown = signal?.reason;
  return reason === undefined ? new DOMException("The operation was aborted.", "AbortError") : reason;
}

export function throwIfAborted(signal: AbortSignal | null | undefined): void {
  if (signal?.aborted) throw abortReason(signal);
}

interface ListenOptions extends Omit<AddEventListenerOptions, "signal"> {
  readonly until: AbortSignal;
}

/** `addEventListener` with the option `signal`, which is named `until` here. In Node, `globalThis` is no target, and gets nothing. */
export function listen<Heard extends Event>(
  target: Pick<EventTarget, "addEventListener" | "removeEventListener"> | null,
  type: string,
  listener: (event: Heard) => void,
  { until, ...options }: ListenOptions,
): void {
  if (until.aborted || !target?.addEventListener) return;
  target.addEventListener(type, listener as EventListener, options);
  until.addEventListener("abort", () => target.removeEventListener(type, listener as EventListener, options));
}
