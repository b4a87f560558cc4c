import type { RivuletError } from "../base/errors.ts";
import { minute, second } from "../base/time.ts";
import type { Parts, PartsPorts } from "../client/session/manifests.ts";
import type { OpenManifest } from "../client/session/open-manifest.ts";
import type { Plugin } from "../client/session/plugin.ts";
import { type ManifestPart, partFor } from "../content/manifest-parts.ts";
import { within } from "../platform/timers.ts";

/** Beyond this number the least recently used part is dropped. */
const MAX_OPEN = 16;
/** After `MAX_OPEN` loads, one more in this time. A page with files all over a site must not load the whole manifest. */
const LOAD_EVERY_MS = 5 * second;
const RETRY_AFTER_MS = minute;
/** The next page loads this many of the parts again, so that it seeds their files. */
const REMEMBERED = 8;

interface Loading {
  readonly is: "loading";
  /** Undefined once requests have waited long enough. */
  awaited: Promise<void> | undefined;
}

interface Part {
  readonly index: OpenManifest;
  state:
    | Loading
    | { readonly is: "open"; readonly open: OpenManifest }
    | { readonly is: "failed"; readonly at: number };
}

export const splitManifest: Plugin = { start: () => ({ openParts: (ports) => new OpenParts(ports) }) };

/** The parts of split manifests that a page has loaded: those of the URLs that it used last. */
export class OpenParts implements Parts {
  readonly #ports: PartsPorts;
  /** The least recently used first. */
  readonly #parts = new Map<ManifestPart, Part>();
  /** The time at which all loads so far are paid for. */
  #paidAt = Number.NEGATIVE_INFINITY;
  #hasReported = false;

  constructor(ports: PartsPorts) {
    this.#ports = ports;
  }

  of(index: OpenManifest): OpenManifest[] {
    return [...this.#parts.values()].flatMap((part) =>
      part.index === index && part.state.is === "open" ? [part.state.open] : [],
    );
  }

  need(index: OpenManifest, url: string): Promise<void> | undefined {
    const listed = index.manifest.partFor(url);
    return listed && this.#need(index, listed);
  }

  restore(index: OpenManifest): void {
    const { parts } = index.manifest;
    if (parts.length === 0) return;
    for (const path of this.#ports.storage?.read("manifest parts")?.split(" ").slice(-REMEMBERED) ?? []) {
      const listed = partFor(parts, path);
      if (listed) void this.#need(index, listed);
    }
  }

  dropAll(index: OpenManifest): void {
    for (const [listed, part] of this.#parts) if (part.index === index) this.#drop(listed);
  }

  #need(index: OpenManifest, listed: ManifestPart): Promise<void> | undefined {
    const now = this.#ports.now();
    let part = this.#parts.get(listed);
    if (!part || (part.state.is === "failed" && now >= part.state.at + RETRY_AFTER_MS)) {
      if (this.#paidAt > now + (MAX_OPEN - 1) * LOAD_EVERY_MS) return undefined;
      this.#paidAt = Math.max(this.#paidAt, now) + LOAD_EVERY_MS;
      part = this.#load(index, listed);
    }
    this.#parts.delete(listed);
    this.#parts.set(listed, part);
    const [oldest] = this.#parts.keys();
    if (oldest && this.#parts.size > MAX_OPEN) this.#drop(oldest);
    return part.state.is === "loading" ? part.state.awaited : undefined;
  }

  #load(index: OpenManifest, listed: ManifestPart): Part {
    const { sources, open, drop, onChange, problem, now, storage } = this.#ports;
    const done = sources
      .loadPart(index.source, listed)
      .then(open)
      .then(
        (opened) => {
          if (this.#parts.get(listed) !== part) return drop(opened);
          part.state = { is: "open", open: opened };
          const recent = Array.from(this.#parts.keys(), ({ from }) => from).slice(-REMEMBERED);
          storage?.write("manifest parts", recent.length > 0 ? recent.join(" ") : undefined);
          onChange();
        },
        (error: RivuletError) => {
          part.state = { is: "failed", at: now() };
          // Parts fail together, as when their folder was not uploaded.
          if (!this.#hasReported && error.code !== "destroyed") problem(error);
          this.#hasReported = true;
        },
      );
    const loading: Loading = {
      is: "loading",
      awaited: within(this.#ports.waitMs, done).then(() => {
        loading.awaited = undefined;
      }),
    };
    const part: Part = { index, state: loading };
    return part;
  }

  #drop(listed: ManifestPart): void {
    const state = this.#parts.get(listed)?.state;
    this.#parts.delete(listed);
    if (state?.is !== "open") return;
    this.#ports.drop(state.open);
    this.#ports.onChange();
  }
}
