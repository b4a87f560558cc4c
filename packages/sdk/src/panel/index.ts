import { second } from "../base/time.ts";
import { fixedWaitMs } from "../client/deadlines.ts";
import { ADVICE_TRIGGER, type AdviceTrigger } from "../page/advice/trigger.ts";
import { html } from "../platform/dom.ts";
import type { Advice } from "../protocol/advice/causes.ts";
import { createContext, type Listen, type PanelSource, shortPeer } from "./context.ts";
import { eventLog, healthPart } from "./events.ts";
import { createHost, putOnPage, setText } from "./frame.ts";
import { qualityPart } from "./quality.ts";
import { reasonsPart } from "./reasons.ts";
import { deliveredPart, peersPart, resourcesPart } from "./stats.ts";
import { chooseWords, type Words } from "./words.ts";

export { VERSION as version } from "../base/version.ts";
export type { PanelSource } from "./context.ts";
export type { Words } from "./words.ts";

export interface PanelOptions {
  /** A language tag such as `de`. Default: the page's language or the browser's, if the panel has it; otherwise English. */
  readonly language?: string;
  /** Replaces some of the built-in words. */
  readonly words?: Words;
  /** False leaves the focus where it is when the panel opens, for a panel that opens by itself. Default: true. */
  readonly focus?: boolean;
}

/** The panel is updated at most this often. */
const MIN_UPDATE_MS = second / 2;
/** Some changes come without an event, such as the time played. */
const POLL_EVERY_MS = 2 * second;

/** Opens the debug panel over the page. A page has one panel: another one is closed. */
export function openPanel(
  source: PanelSource,
  options: PanelOptions = {},
): { close(): void; toggle(): void } {
  const { language, words } = chooseWords(options, [document.documentElement.lang, navigator.language]);
  const context = createContext(language, words);
  const health = healthPart(context);
  const log = eventLog(context);
  const parts = [
    deliveredPart(context),
    reasonsPart(context),
    qualityPart(context),
    health,
    peersPart(context),
    resourcesPart(context),
  ];
  const ownPeer = html("code");
  const closeButton = html("button", { "aria-label": words.close }, "×");
  const panel = html(
    "aside",
    { "aria-label": words.label, tabindex: "0", lang: language },
    html("header", {}, html("h2", {}, "Rivulet"), ownPeer, closeButton),
    ...parts.map(({ element }) => element),
    log.element,
  );
  const trigger = (source as { readonly [ADVICE_TRIGGER]?: AdviceTrigger })[ADVICE_TRIGGER];
  const isPatient = fixedWaitMs(trigger?.page.options ?? {}) !== undefined;
  let mistakes: readonly Advice[] = [];
  const draw = () => {
    const { state, stats, sharing, error } = source;
    const found: readonly Advice[] = error
      ? [{ cause: "not-running", why: error.message, fix: "" }]
      : mistakes;
    setText(ownPeer, shortPeer(stats.peer));
    for (const part of parts) part.update({ state, stats, sharing, found, isPatient });
  };
  const update = () => {
    void trigger?.look().then((found) => {
      const isChanged = found.length + mistakes.length > 0;
      mistakes = found;
      if (isChanged) draw();
    });
    draw();
  };

  const host = createHost(panel, () => {
    let isDue = false;
    let pause: ReturnType<typeof setTimeout> | undefined;
    /** Updates now, or at the end of the pause after the last update. */
    const requestUpdate = () => {
      isDue = pause !== undefined;
      if (isDue) return;
      pause = setTimeout(() => {
        pause = undefined;
        if (isDue) requestUpdate();
      }, MIN_UPDATE_MS);
      update();
    };
    const stops: (() => void)[] = [];
    const on: Listen = (name, listener) =>
      void stops.push(
        source.on(name, (event) => {
          listener(event);
          requestUpdate();
        }),
      );
    on("stats", requestUpdate);
    on("problem", health.addProblem);
    log.follow(on);
    trigger?.problems.forEach(health.addProblem);
    if (source.error) health.addProblem(source.error);
    requestUpdate();
    const polling = setInterval(requestUpdate, POLL_EVERY_MS);
    return () => {
      for (const stop of stops) stop();
      clearInterval(polling);
      clearTimeout(pause);
      log.flush();
    };
  });

  let focusedBefore: Element | null = null;
  const open = () => {
    focusedBefore = document.activeElement;
    putOnPage(host);
    if (options.focus !== false) panel.focus();
  };
  const close = () => {
    // The focus goes back only if the visitor has not moved it to the page meanwhile.
    const hadFocus = host.matches(":focus-within");
    host.remove();
    if (hadFocus) (focusedBefore as HTMLElement | null)?.focus();
  };
  closeButton.onclick = close;
  panel.onkeydown = (event) => {
    if (event.key !== "Escape") return;
    // Otherwise a dialog of the page would close too.
    event.stopPropagation();
    close();
  };
  open();
  return { close, toggle: () => (host.isConnected ? close() : open()) };
}
