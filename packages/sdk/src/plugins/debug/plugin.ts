import type { Hooks, Plugin } from "../../client/session/plugin.ts";

/** Loads `rivulet-debug.js` while the debug log is on. The engine waits for it, so that no line is missing. */
export const debug: Plugin = {
  setUp({ debug: log, environment, problem }) {
    if (!log.isOn) return undefined;
    const hooks: Hooks = {
      beforeConnect: () =>
        (environment.extension("debug") as Promise<typeof import("./index.ts")>).then(
          ({ debugHooks }) => void Object.assign(hooks, debugHooks(log)),
          problem,
        ),
    };
    return hooks;
  },
};
