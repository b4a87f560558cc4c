import { listen } from "../../platform/abort.ts";
import { pageUrl, parseUrl } from "../../platform/urls.ts";
import { wrap, wrapAccessor } from "../../platform/wrap.ts";

/*
 * Keeps a `<video>` or `<audio>` from loading, without a change to its attributes: it gets an empty `srcObject`, which takes
 * precedence over its source. To the page it looks like a player whose server has not responded yet.
 */

/**
 * A player with a `srcObject` ignores these, or a change of it would undo them or drop their events. So the page's call, or its
 * change of a value, ends a hold and prevents one.
 */
const METHODS = ["play", "pause", "fastSeek"];
const SETTERS = ["preload", "currentTime", "playbackRate", "defaultPlaybackRate", "muted", "volume"] as const;

/** What a player would have without its hold. */
const GETTERS: Record<string, (player: HTMLMediaElement, hold: Hold, actual: unknown) => unknown> = {
  srcObject: () => null,
  preload: preloadOf,
  currentSrc: (player, { hasStarted }, actual) => (hasStarted ? selectedUrl(player) : actual),
  networkState: (player, { hasStarted }, actual) => (hasStarted ? player.NETWORK_LOADING : actual),
};

/** What a change of `srcObject` fires. */
const EVENTS = ["abort", "emptied", "loadstart"];

/** The setter before it is wrapped. */
const SET_SRC_OBJECT = Object.getOwnPropertyDescriptor(HTMLMediaElement.prototype, "srcObject")?.set;

interface Hold {
  /** False from its end until the player has begun to load its source. */
  isHeld: boolean;
  /** The page has had `loadstart` for the current source. */
  hasStarted: boolean;
  /** The next events come from our change of `srcObject`. */
  isOwnLoad: boolean;
  /** Ends the listeners. */
  readonly stop: AbortController;
  /** Has a record once the page has changed `src`. */
  readonly srcChanges: MutationObserver;
}

/** The players of a page that are held. It needs only one. */
export class HeldPlayers {
  readonly #holds = new WeakMap<object, Hold>();
  /** Those that were held, or that the page has used. */
  readonly #done = new WeakSet<object>();

  constructor() {
    const { prototype } = HTMLMediaElement;
    const releasing = (use: () => unknown, player: HTMLMediaElement) => {
      this.release(player);
      return use();
    };
    for (const name of METHODS) wrap(prototype, name, releasing);
    for (const name of SETTERS)
      wrapAccessor(prototype, ["set", name], (set, player: HTMLMediaElement, [value]: [unknown]) =>
        value === player[name] ? set() : releasing(set, player),
      );
    for (const [name, plain] of Object.entries(GETTERS))
      wrapAccessor(prototype, ["get", name], (get, player: HTMLMediaElement) => {
        const hold = this.#holds.get(player);
        return hold ? plain(player, hold, get()) : get();
      });
    wrap(prototype, "load", (load, player: HTMLMediaElement) => {
      this.#onPageLoad(player);
      return load();
    });
    wrapAccessor(prototype, ["set", "srcObject"], (set, player: HTMLMediaElement) => {
      this.#forget(player);
      return set();
    });
    for (const type of EVENTS) addEventListener(type, this.#onEvent, true);
  }

  /** True until the player loads its own source. */
  has(player: HTMLMediaElement): boolean {
    return this.#holds.has(player);
  }

  /** For a player that has not begun to load. False if it cannot be held. */
  hold(player: HTMLMediaElement): boolean {
    if (this.#done.has(player)) return false;
    this.#done.add(player);
    player.srcObject = new MediaStream();
    const stop = new AbortController();
    const srcChanges = new MutationObserver(() => this.#onPageLoad(player));
    srcChanges.observe(player, { attributeFilter: ["src"] });
    // The window gets no events of a player that the page has detached, or moved into a shadow root.
    const onEvent = (event: Event) => event.composedPath().includes(window) || this.#onEvent(event);
    for (const type of EVENTS) listen(player, type, onEvent, { capture: true, until: stop.signal });
    this.#holds.set(player, { isHeld: true, hasStarted: false, isOwnLoad: true, stop, srcChanges });
    return true;
  }

  release(player: HTMLMediaElement): void {
    this.#done.add(player);
    const hold = this.#holds.get(player);
    if (!hold?.isHeld) return;
    if (hold.srcChanges.takeRecords().length > 0) this.#onPageLoad(player);
    hold.isHeld = false;
    hold.isOwnLoad ||= hold.hasStarted;
    SET_SRC_OBJECT?.call(player, null);
    // The events that follow are those of the page's own load, or end in no `loadstart`.
    if (!hold.isOwnLoad || !selectedUrl(player)) this.#forget(player);
  }

  /** The page loads the player again, and gets the events of that. */
  #onPageLoad(player: HTMLMediaElement): void {
    const hold = this.#holds.get(player);
    if (hold?.isHeld) hold.hasStarted = hold.isOwnLoad = false;
    else this.#forget(player);
  }

  readonly #onEvent = (event: Event): void => {
    const player = event.target as HTMLMediaElement;
    const hold = this.#holds.get(player);
    if (!hold) return;
    const isStart = event.type === "loadstart";
    if (isStart ? hold.hasStarted : hold.isOwnLoad) event.stopImmediatePropagation();
    if (!isStart) return;
    hold.hasStarted = true;
    hold.isOwnLoad = false;
    if (!hold.isHeld) this.#forget(player);
  };

  #forget(player: HTMLMediaElement): void {
    const hold = this.#holds.get(player);
    hold?.stop.abort();
    hold?.srcChanges.disconnect();
    this.#holds.delete(player);
  }
}

/** The source that a browser tries first, by https://html.spec.whatwg.org/#concept-media-load-algorithm. */
export function selectedUrl(player: HTMLMediaElement): string {
  const isPlayable = ({ type, media }: HTMLSourceElement) =>
    (!type || player.canPlayType(type)) && (!media || matchMedia(media).matches);
  const sources = [...player.querySelectorAll<HTMLSourceElement>(":scope > source[src]")];
  const src = player.getAttribute("src") ?? sources.find(isPlayable)?.src;
  return (src && parseUrl(src, pageUrl())?.href) || "";
}

/** The default differs between browsers. */
function preloadOf(player: HTMLMediaElement): string {
  const plain = document.createElement("video");
  const preload = player.getAttribute("preload");
  if (preload !== null) plain.setAttribute("preload", preload);
  return plain.preload;
}
