import { type ComponentChildren, h } from "preact";
import type { Actions } from "../state.ts";
import type { View } from "./parts.ts";

function gate(heading: string, ...children: ComponentChildren[]): View {
  return h("div", { class: "card" }, h("h1", { tabIndex: -1 }, heading), ...children);
}

export function signInView(complaint: string | undefined, actions: Actions): View {
  const onSubmit = (event: Event) => {
    event.preventDefault();
    actions.signIn((document.getElementById("token") as HTMLInputElement).value.trim());
  };
  return gate(
    "Sign in",
    h("p", { id: "hint" }, "Enter the server’s ", h("code", null, "--metrics-token"), "."),
    h(
      "form",
      { onSubmit },
      h("label", { for: "token" }, "Token"),
      // Without a name, so that no form submission can put it into a URL.
      h("input", {
        id: "token",
        type: "password",
        autocomplete: "current-password",
        required: true,
        "aria-invalid": complaint !== undefined,
        "aria-describedby": "hint complaint",
      }),
      h("p", { id: "complaint", role: "alert" }, complaint),
      h("button", { type: "submit", class: "primary" }, "Show status"),
    ),
  );
}

export function noTokenView(): View {
  return gate(
    "Set a token to use this page",
    h(
      "p",
      null,
      "This server has no operator token, so it shows its audience to nobody. Restart it with one:",
    ),
    h("pre", null, "openssl rand -hex 32 > token\nrivulet-signal --metrics-token-file token"),
    h(
      "p",
      null,
      "Or set ",
      h("code", null, "RIVULET_SIGNAL_METRICS_TOKEN"),
      ". Prometheus then needs the same token for ",
      h("code", null, "/metrics"),
      ".",
    ),
  );
}

export function failedView(why: string): View {
  return gate("No status", h("p", { role: "alert" }, `${why} This page keeps trying.`));
}
