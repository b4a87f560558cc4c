import { attempt } from "../base/attempt.ts";
import { RivuletError } from "../base/errors.ts";
import { warnInConsole } from "../platform/console.ts";

const NAMESPACES = ["origin", "response", "peers", "manifest"] as const;

export type Namespace = (typeof NAMESPACES)[number];

/** The key in `localStorage` that turns the log on without a change to the page. */
const STORAGE_KEY = "rivulet:debug";

/** The opt-in debug log on the console. */
export class DebugLog {
  readonly #enabled: ReadonlySet<string>;
  readonly #now: () => number;

  /** `setting`: namespaces, separated by commas, or `*` for all. Without one, `localStorage` decides. */
  constructor(setting: unknown, now: () => number) {
    const given: string[] = String(debugSetting(setting) ?? "").match(/[^\s,]+/g) ?? [];
    this.#enabled = new Set(given.includes("*") ? NAMESPACES : given);
    this.#now = now;
    // No fatal error: other scripts on the page may use the attribute `data-debug` too.
    const unknown = [...this.#enabled].find((name) => !NAMESPACES.includes(name as Namespace));
    if (unknown === undefined) return;
    const message = `The debug log has no namespace "${unknown}". Use ${NAMESPACES.join(", ")}, or * for all.`;
    warnInConsole(new RivuletError("bad-option", message));
  }

  get isOn(): boolean {
    return this.#enabled.size > 0;
  }

  has(namespace: Namespace): boolean {
    return this.#enabled.has(namespace);
  }

  write(namespace: Namespace, text: string): void {
    // A path may contain `%c` or `%s`, so it must not be the format string.
    if (this.has(namespace))
      console.info("%s", `[rivulet:${namespace}] ${Math.round(this.#now())} ms ${text}`);
  }

  /** Explains a request that goes to the origin. Its query is left out, as it may contain a token. */
  toOrigin(what: string, reason: string): void {
    this.write("origin", `${what.replace(/\?\S*/, "?…")}: ${reason}`);
  }
}

export function debugSetting(option: unknown): unknown {
  // Node.js has a global `localStorage` too, which prints a warning.
  return option || attempt(() => window.localStorage.getItem(STORAGE_KEY));
}
