import type { Plugin } from "../../client/session/plugin.ts";
import { LiveManifest } from "./live-manifest.ts";

export const live: Plugin = {
  start: ({ parts: { environment, sources, problem }, hooks }) => ({
    follow: (open) =>
      new LiveManifest({
        ...open.source,
        input: open.input,
        load: sources.reload,
        now: environment.now,
        random: environment.random,
        problem,
        onReplaced() {
          for (const hook of hooks) hook.onReplaced?.(open);
        },
      }),
  }),
};
