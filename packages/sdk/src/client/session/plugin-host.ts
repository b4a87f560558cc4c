import type { Hooks, Plugin, PluginSession } from "./plugin.ts";
import type { SessionContext } from "./session-parts.ts";

/** Sets up, starts and closes the plugins of one session. */
export class PluginHost {
  readonly hooks: Hooks[];
  /** Each with the hooks of its `setUp`. */
  readonly #plugins = new Map<Plugin, Hooks | undefined>();

  /** `hooks`: the list that it fills. */
  constructor(context: SessionContext, hooks: Hooks[]) {
    this.hooks = hooks;
    for (const plugin of Object.values(context.plugins) as Plugin[]) {
      const early = plugin.setUp?.(context);
      if (early) hooks.push(early);
      this.#plugins.set(plugin, early);
    }
  }

  start(session: PluginSession): void {
    for (const [plugin, early] of this.#plugins) {
      early?.onStart?.(session);
      const hooks = plugin.start?.(session);
      if (hooks) this.hooks.push(hooks);
    }
  }

  close(): void {
    for (const hook of this.hooks) hook.close?.();
  }
}
