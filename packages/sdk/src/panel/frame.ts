import { html } from "../platform/dom.ts";

const NAME = "rivulet-panel";

/** The panel's element on the page. The page may remove it at any time. */
interface PanelHost extends HTMLElement {
  onConnected?: () => () => void;
}

/**
 * An element whose shadow root separates the panel's style from the page's. `onConnected` is called when the element is
 * added to the document, and what it returns when the element is removed.
 */
export function createHost(content: HTMLElement, onConnected: () => () => void): PanelHost {
  // Another copy of this script may have defined the same element.
  if (!customElements.get(NAME)) customElements.define(NAME, hostClass());
  const host = document.createElement(NAME) as PanelHost;
  host.onConnected = onConnected;
  const root = host.attachShadow({ mode: "open" });
  // A CSP without 'unsafe-inline' forbids style elements.
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(STYLES);
  root.adoptedStyleSheets = [sheet];
  root.append(content);
  return host;
}

/** Removes another panel, which another copy of this script may have opened. */
export function putOnPage(host: PanelHost): void {
  document.querySelector(NAME)?.remove();
  // Outside the body, whose transforms and filters would move a fixed element, and which scripts may replace.
  document.documentElement.append(host);
}

function hostClass(): CustomElementConstructor {
  return class extends HTMLElement implements PanelHost {
    onConnected?: () => () => void;
    #onDisconnected: (() => void) | undefined;

    connectedCallback(): void {
      this.#onDisconnected = this.onConnected?.();
    }

    disconnectedCallback(): void {
      this.#onDisconnected?.();
    }
  };
}

/** A spot in one of the style sheet's colours. */
export function swatch(colour: string): HTMLElement {
  const element = html("i");
  // A strict CSP forbids `style` attributes, but not this.
  element.style.background = `var(--${colour})`;
  return element;
}

/** Writes only a text that changed, to avoid layout work. Text whose `value` is zero or undefined is greyed out. */
export function setText(element: Element, text: string, value: unknown = 1): void {
  if (element.textContent !== text) element.textContent = text;
  element.classList.toggle("zero", !value);
}

/** A part of the panel with a heading, at whose end stands `aside`. */
export function section(title: string, aside: Node, ...content: readonly Node[]): HTMLElement {
  return html("section", {}, html("header", {}, html("h3", {}, title), aside), ...content);
}

/**
 * Colours show where bytes came from, as in the demo: amber for the origin, teal and its neighbours for peers, grey for this
 * browser's store. In a shadow root `!important` takes precedence over the page's styles for the host element.
 */
const STYLES = `
:host {
  all: initial !important;
  position: fixed !important;
  z-index: 2147483647 !important;
  right: var(--rivulet-panel-right, 12px) !important;
  bottom: var(--rivulet-panel-bottom, 12px) !important;
  width: min(29em, 100% - 24px) !important;
}
aside {
  --paper: #fff; --line: #d9e0dd; --ink: #13201e; --muted: #566663; --accent: #0a7868;
  --origin: #de8a2d; --store: #93a1b0; --bad: #d9513c; --notice: #fcecea; --calm: #eff3f2; --low: #fdf1e0;
  --peer-0: #12a38c; --peer-1: #3b82d0; --peer-2: #8a6bd8; --peer-3: #5aa63c; --peer-4: #c2619f; --peer-5: #2fa4c7;
  --peer: linear-gradient(90deg, var(--peer-0) 40%, var(--peer-1) 40% 72%, var(--peer-2) 72%);
  color-scheme: light dark;
  max-height: calc(100vh - 14px - var(--rivulet-panel-bottom, 12px));
  overflow: auto;
  overscroll-behavior: contain;
  scrollbar-width: thin;
  border: 1px solid var(--line);
  border-radius: 12px;
  background: var(--paper);
  color: var(--ink);
  box-shadow: 0 8px 32px rgb(0 0 0 / 25%);
  font: .8125em/1.45 ui-sans-serif, system-ui, sans-serif;
  font-variant-numeric: tabular-nums;
}
@media (prefers-color-scheme: dark) {
  aside {
    --paper: #141d1c; --line: #2b3935; --ink: #e7efec; --muted: #9fb2ad; --accent: #3fcdb4;
    --origin: #eb9d45; --store: #75869a; --bad: #f0705c; --notice: #2d1816; --calm: #1d2827; --low: #33260f;
    --peer-0: #2fc6ac; --peer-1: #5b9fe8; --peer-2: #a68cf0; --peer-3: #7cc55c; --peer-4: #dd83bd; --peer-5: #56c2e2;
  }
}
:focus-visible { outline: 2px solid var(--accent); outline-offset: -2px; border-radius: 7px; }
aside:focus-visible { border-radius: 12px; }
h2, h3, p, dl, dd, ol, ul { margin: 0; padding: 0; list-style: none; font-size: 1em; }
th { font-weight: 400; }
h3, p, dt, time, thead, header > *, .zero { color: var(--muted); }
h2, strong { color: var(--ink); }
code { font: .92em ui-monospace, monospace; }
header { display: flex; align-items: center; gap: 8px; margin-bottom: 6px; }
aside > header { position: sticky; top: 0; z-index: 1; margin: 0; padding: 5px 5px 5px 12px; background: var(--paper); }
header > :last-child { margin-left: auto; }
section { padding: 11px 12px; border-top: 1px solid var(--line); }
button { min-width: 32px; min-height: 28px; border: 1px solid var(--line); border-radius: 7px; background: none; font: inherit; cursor: pointer; }
button:hover { color: var(--ink); }
aside > header > button { border: 0; font-size: 1.4em; }
p { display: flex; align-items: center; gap: 10px; }
strong { font-size: 2.4em; letter-spacing: -.04em; white-space: nowrap; }
.bar { display: flex; gap: 1px; height: 3px; margin: 1px 0 3px; border-radius: 9px; overflow: hidden; background: var(--line); }
p + .bar { height: 10px; margin: 4px 0 10px; }
.bar i { transition: width .3s; }
i { forced-color-adjust: none; }
dt i, th > i, .lamp::before, li::before { content: ""; display: inline-block; width: 8px; height: 8px; margin-right: 6px; border-radius: 2px; background: var(--store); }
.lamp::before, li::before { border-radius: 9px; }
.up::before, .peer-connected::before { background: var(--peer-0); }
.connecting::before, .origin-only::before { background: var(--origin); }
.down::before, .peer-banned::before, .problem::before { background: var(--bad); }
.pieces::before { background: var(--line); }
dl { display: grid; grid-template-columns: repeat(3, 1fr); gap: 8px 12px; }
ul li { margin-top: 8px; padding: 6px 9px 6px 23px; border-radius: 7px; background: var(--notice); }
.why { padding: 7px 10px; border-left: 3px solid var(--store); border-radius: 4px; background: var(--calm); overflow-wrap: anywhere; }
.why.low { border-color: var(--origin); background: var(--low); }
.why + table { margin-top: 8px; }
b { font-weight: 600; }
dl dd { display: inline; }
li { padding-left: 14px; text-indent: -14px; overflow-wrap: anywhere; }
ul li::before { background: var(--bad); }
table { font: inherit; color: inherit; width: 100%; border-spacing: 0; table-layout: fixed; }
th, td { padding: 2px 0 2px 6px; text-align: right; vertical-align: top; white-space: nowrap; }
th:first-child { padding: 2px 0; text-align: left; }
th + th { width: 18%; }
th:nth-child(2), th:nth-child(3) { width: 20.5%; }
th div { display: flex; }
th span { overflow: hidden; text-overflow: ellipsis; }
textarea { box-sizing: border-box; width: 100%; height: 8em; }
@media (max-width: 480px) {
  :host { right: 0 !important; bottom: var(--rivulet-panel-bottom, 0) !important; left: 0 !important; width: auto !important; }
  aside { max-height: 75vh; border-radius: 12px 12px 0 0; font-size: .75em; }
}
@media (prefers-reduced-motion: reduce) { .bar i { transition: none; } }
@media print { :host { display: none !important; } }
`;
