import { h } from "preact";
import { clockTime } from "../format.ts";
import type { Actions, State } from "../state.ts";
import { dashboardView } from "./dashboard.ts";
import { failedView, noTokenView, signInView } from "./gate.ts";
import type { View } from "./parts.ts";

const LOGO = "M3.5 16C14 16 13 7 28.5 7M3.5 16H28.5M3.5 16C14 16 13 25 28.5 25";

export function pageView(state: State, isPaused: boolean, actions: Actions): View[] {
  const logo = h("svg", { viewBox: "0 0 32 32", "aria-hidden": "true" }, h("path", { d: LOGO }));
  const wordmark = h("p", { class: "wordmark" }, logo, "Rivulet", h("span", null, "Status"));
  return [
    h("header", null, wordmark, state.type === "status" && controlsView(state, isPaused, actions)),
    h(
      "main",
      { key: state.type, class: state.type === "status" ? "dashboard" : "gate" },
      mainView(state, actions),
    ),
  ];
}

function controlsView(
  { status, failure }: State & { type: "status" },
  isPaused: boolean,
  actions: Actions,
): View {
  const mode = failure ? "offline" : isPaused ? "paused" : "live";
  const text = mode === "live" ? "Live" : `As of ${clockTime(status.now)}`;
  return h(
    "div",
    { class: "controls" },
    h("span", { class: `freshness ${mode}` }, text),
    h("button", { type: "button", onClick: actions.togglePause }, isPaused ? "Resume" : "Pause"),
    h("button", { type: "button", onClick: () => actions.signIn(undefined) }, "Sign out"),
  );
}

function mainView(state: State, actions: Actions): View {
  switch (state.type) {
    case "loading":
      return h("p", { class: "muted" }, "Loading…");
    case "no-token-set":
      return noTokenView();
    case "sign-in":
      return signInView(state.complaint, actions);
    case "failed":
      return failedView(state.why);
    case "status":
      return dashboardView(state, actions);
    default:
      return state satisfies never;
  }
}
