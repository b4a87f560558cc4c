import type { RivuletError } from "../../base/errors.ts";
import type { ContentId } from "../../base/ids.ts";
import type { Announcement } from "../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../engine/ports.ts";

/** `off`: there should be no connection. */
export type TrackerStatus = "off" | "connecting" | "up" | "down";

/** The tracker's events, with `onState` in place of `onUp` and `onDown`. */
export type TrackerListener = Omit<TrackerEvents, "onUp" | "onDown"> & {
  onState(state: TrackerStatus): void;
};

/**
 * A tracker that can be closed for a while: what was announced is announced again on the next connection. It can also
 * connect before there is a listener, and then keeps its state and a refusal for it.
 */
export interface PausableTracker {
  readonly tracker: Tracker;
  readonly state: TrackerStatus;
  /** Replaces the listener. The new one receives the current state immediately, and a refusal that nobody has received. */
  listen(listener: TrackerListener): void;
  /** Opens the connection, or closes it. */
  allow(allowed: boolean): void;
}

export function openTracker(open: (events: TrackerEvents) => Tracker, allowed = true): PausableTracker {
  let state: TrackerStatus = "off";
  let connected: Tracker | undefined;
  let listener: TrackerListener | undefined;
  let refusal: RivuletError | undefined;
  let isReached = false;
  const announced = new Map<ContentId, Announcement>();
  const setState = (next: TrackerStatus) => {
    isReached = false;
    state = next;
    listener?.onState(next);
  };
  const events: TrackerEvents = {
    onReached: () => {
      isReached = state === "connecting";
      if (isReached) listener?.onReached();
    },
    onUp: () => setState("up"),
    onDown: () => setState("down"),
    onSiteGroup: (name) => listener?.onSiteGroup?.(name),
    onPeers: (...event) => listener?.onPeers(...event),
    onIntroduction: (introduction) => listener?.onIntroduction(introduction),
    onUnknownPeer: (peer, dial) => listener?.onUnknownPeer(peer, dial),
    onRefused: (error) => {
      if (listener) listener.onRefused(error);
      else refusal = error;
    },
  };
  const pausable: PausableTracker = {
    tracker: {
      announce: (content, announcement) => {
        announced.set(content, announcement);
        connected?.announce(content, announcement);
      },
      leave: (content) => {
        announced.delete(content);
        connected?.leave(content);
      },
      introduce: (introduction) => connected?.introduce(introduction),
      check: () => connected?.check?.(),
      close: () => connected?.close(),
    },
    get state() {
      return state;
    },
    listen(next) {
      listener = next;
      next.onState(state);
      if (isReached) next.onReached();
      if (refusal) next.onRefused(refusal);
      refusal = undefined;
    },
    allow(allowed) {
      if (allowed === (connected !== undefined)) return;
      connected?.close();
      connected = allowed ? open(events) : undefined;
      setState(allowed ? "connecting" : "off");
      for (const [content, announcement] of announced) connected?.announce(content, announcement);
    },
  };
  pausable.allow(allowed);
  return pausable;
}
