import { render } from "preact";
import type { Selection } from "../../../monitoring/status.ts";
import { queryFor, selectionOf } from "../selection.ts";
import { requestStatus } from "./request.ts";
import { type Actions, type State, stateAfter } from "./state.ts";
import { storedToken, storeToken, takeTokenFromUrl } from "./token.ts";
import { pageView } from "./views/page.ts";

const REFRESH_MS = 3000;

let state: State = { type: "loading" };
let token: string | undefined;
let isPaused = false;
/** Only the latest request's result is shown. */
let requests = 0;
let timer: number | undefined;

const actions: Actions = {
  select(selection) {
    const url = new URL(location.href);
    url.search = queryFor(selection);
    if (url.href !== location.href) history.pushState(null, "", url);
    void refresh();
  },
  signIn(given) {
    token = given;
    storeToken(token);
    // Without the last complaint, so that a screen reader announces the next one.
    if (state.type === "sign-in" || token === undefined) show({ type: "sign-in" });
    void refresh();
  },
  togglePause() {
    isPaused = !isPaused;
    show(state);
    if (!isPaused) void refresh();
  },
};

function selected(): Selection {
  const selection = selectionOf(new URLSearchParams(location.search));
  return typeof selection === "string" ? { period: "hour" } : selection;
}

async function refresh(): Promise<void> {
  window.clearTimeout(timer);
  const request = ++requests;
  const result = await requestStatus(selected(), token);
  if (request !== requests) return;
  const next = stateAfter(state, result, token !== undefined);
  if (next.type === "sign-in") {
    token = undefined;
    storeToken(undefined);
  } else timer = window.setTimeout(refreshIfWatched, REFRESH_MS);
  show(next);
}

function refreshIfWatched(): void {
  const isFrozen = isPaused && state.type === "status";
  if (!document.hidden && !isFrozen && state.type !== "sign-in") void refresh();
}

function show(next: State): void {
  const [before, after] = [subjectOf(state), subjectOf(next)];
  const isFirst = state.type === "loading";
  state = next;
  render(pageView(state, isPaused, actions), document.getElementById("page") as HTMLElement);
  if (before === after) return document.querySelector("input")?.select();
  // What had the focus is gone or has a new meaning.
  const start =
    document.querySelector<HTMLElement>("input") ?? (isFirst ? null : document.querySelector("h1"));
  start?.focus();
}

function subjectOf(shown: State): string {
  return shown.type === "status" ? `?${queryFor({ ...shown.status.selection, period: "hour" })}` : shown.type;
}

addEventListener("popstate", () => actions.signIn(takeTokenFromUrl() ?? token));
document.addEventListener("visibilitychange", refreshIfWatched);
show(state);
token = takeTokenFromUrl() ?? storedToken();
storeToken(token);
void refresh();
