import { asRivuletError, RivuletError } from "../../base/errors.ts";
import { abortWith, throwIfAborted } from "../../platform/abort.ts";
import { ManifestRetries } from "../manifest/manifest-retries.ts";
import { checkOptions } from "../option-checks.ts";
import type { CheckedOptions, GivenOptions } from "../options.ts";
import type { Session } from "./session.ts";
import { startSession } from "./start.ts";

/** `starting` until the manifest is loaded; `origin-only` when something is wrong and nothing comes from peers. */
export type RivuletState =
  | { readonly state: "starting" }
  | { readonly state: "running"; readonly session: Session }
  | { readonly state: "origin-only"; readonly error: RivuletError }
  | { readonly state: "destroyed" };

type StartArguments = Parameters<typeof startSession>;

interface LifecycleParts extends Omit<StartArguments[0], "options"> {
  readonly ipfs: StartArguments[1];
  /** Called before `ready` settles, and before the event `recovered`. */
  readonly onRunning: () => void;
}

/** Starts a `Rivulet`'s session, starts it again after a manifest failed to load, and ends it. */
export class Lifecycle {
  readonly ready: Promise<void>;
  readonly retries: ManifestRetries;
  current: RivuletState = { state: "starting" };
  /** Undefined until they are checked, and if they are wrong. */
  options: CheckedOptions | undefined;
  readonly #given: GivenOptions;
  readonly #parts: LifecycleParts;
  readonly #destroyed = new AbortController();

  constructor(given: GivenOptions, parts: LifecycleParts) {
    const { now, random } = parts.environment;
    this.#given = given;
    this.#parts = parts;
    this.retries = new ManifestRetries({
      now,
      random,
      retry: (cache) => this.#start(cache).catch(() => undefined),
    });
    this.ready = this.#start();
    this.ready.catch(() => undefined);
  }

  get session(): Session | undefined {
    return this.current.state === "running" ? this.current.session : undefined;
  }

  get error(): RivuletError | undefined {
    return this.current.state === "origin-only" ? this.current.error : undefined;
  }

  async destroy(): Promise<void> {
    const { session } = this;
    this.current = { state: "destroyed" };
    abortWith(this.#destroyed, new RivuletError("destroyed", "Rivulet was destroyed during startup."));
    this.retries.close();
    await session?.close();
  }

  async #start(retry?: RequestCache): Promise<void> {
    // The page can add listeners first, so that it sees the events of an immediate failure.
    await Promise.resolve();
    const { ipfs, onRunning, ...parts } = this.#parts;
    const { environment, emitter, problem } = parts;
    const { signal } = this.#destroyed;
    try {
      // React's strict mode destroys its first instance immediately.
      throwIfAborted(signal);
      // Only once: the page's URL may change before a retry.
      this.options ??= checkOptions(this.#given, environment.pageUrl);
      const session = await startSession({ ...parts, options: this.options }, ipfs, { signal, retry });
      throwIfAborted(signal);
      this.current = { state: "running", session };
      onRunning();
      if (retry) emitter.emit("recovered", { state: "running" });
    } catch (cause) {
      const error = asRivuletError(cause, "unsupported-browser", "Rivulet cannot run here.");
      if (!signal.aborted) {
        const isNew = error.code !== this.error?.code;
        this.current = { state: "origin-only", error };
        this.retries.failed(error);
        if (isNew) problem(error);
      }
      throw error;
    }
  }
}
