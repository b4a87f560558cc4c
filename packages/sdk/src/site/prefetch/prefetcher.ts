import { second } from "../../base/time.ts";
import type { PrefetchHint, PrefetchSite, TabHints } from "../../client/prefetch-hints.ts";
import { kindOf } from "../../content/file-kind.ts";
import type { Conditions } from "../../platform/conditions.ts";
import { warnInConsole } from "../../platform/console.ts";
import type { PrefetchLedger } from "./ledger.ts";
import { filesOf, type Listing, type PageFiles } from "./page-files.ts";
import type { RouteTables } from "./route-tables.ts";

/** A listed file, as the engine has it now. */
export interface PrefetchFile {
  /** As the manifest has it. */
  readonly url: string;
  readonly sizeBytes: number;
  missingBytes(): number;
  /** Whether connected peers have all that is missing. */
  isOffered(): Promise<boolean>;
}

/** The engine and its manifests. No file is requested from the origin. */
export interface PrefetchSource extends Listing {
  readonly hasPeers: boolean;
  /** Loads the part of a split manifest that may list the URL. */
  need(url: string): void;
  find(url: string): PrefetchFile | undefined;
  /** Fetches these files from peers, in order. Replaces the previous list. */
  fetchInBackground(urls: readonly string[]): void;
}

interface PrefetcherParts {
  readonly source: PrefetchSource;
  readonly budgetBytes: number;
  /** Nothing is prefetched while they limit sharing. */
  readonly conditions: Conditions;
  readonly ledger: PrefetchLedger;
  readonly routes: Pick<RouteTables, "find">;
  readonly site: PrefetchSite | undefined;
}

interface TabState {
  readonly path: string;
  hints: TabHints;
  /** By hint, in their order. */
  pages: Map<string, PageFiles>;
  spentBytes: number;
  requestedParts: number;
}

/** What is known of a file, beyond what the engine knows. */
interface Findings {
  isOffered?: boolean;
  /** Whether the HTTP cache has it; undefined before that was checked. */
  isCached?: boolean;
}

type Candidate = readonly [tab: TabState, url: string, file: PrefetchFile];

/** Parts come from the origin. A hint requests one only while its page view has requested fewer than this. */
const MAX_PARTS = { named: 8, first: 4, other: 2 };
const MAX_CANDIDATES = 400;
const MAX_FINDINGS = 2000;
/** Events within this time lead to one plan. */
const PLAN_DELAY_MS = second / 50;
/** The page counts as loading until this long after its last piece. */
const HOLD_MS = 0.3 * second;
/** No event says that a peer has got a file, so that is checked at growing intervals. */
const FIRST_RECHECK_MS = second / 4;
const LAST_RECHECK_MS = 16 * second;

/**
 * Decides which files to prefetch for the hints of all tabs. Each plan starts from what the store and peers have now,
 * so a peer that leaves, or a hint that changes, needs no handling of its own.
 */
export class Prefetcher {
  readonly #parts: PrefetcherParts;
  /** The tab that changed its hints last comes last. */
  readonly #tabs = new Map<object, TabState>();
  readonly #findings = new Map<string, Findings>();
  readonly #needed = new Set<string>();
  /** How many stored files of each page the site knows of. */
  readonly #reported = new WeakMap<PageFiles, number>();
  readonly #unwatch: () => void;
  /** The files that the engine is fetching, by their listed URL, and whose budget pays for them. */
  #fetching = new Map<string, Candidate>();
  #isListOutdated = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #holdTimer: ReturnType<typeof setTimeout> | undefined;
  #recheckMs = FIRST_RECHECK_MS;
  #state: "idle" | "due" | "planning" | "outdated" | "closed" = "idle";

  constructor(parts: PrefetcherParts) {
    this.#parts = parts;
    this.#unwatch = parts.conditions.onChange(() => this.replan());
  }

  /** Replaces a tab's hints. Undefined: the tab has closed. */
  want(tab: object, hints: TabHints | undefined): void {
    const before = this.#tabs.get(tab);
    this.#tabs.delete(tab);
    if (hints && this.#parts.budgetBytes > 0) {
      const path = hints.page.replace(/[?#].*/s, "");
      const state =
        before?.path === path ? before : { path, pages: new Map(), spentBytes: 0, requestedParts: 0 };
      this.#tabs.set(tab, Object.assign(state, { hints }));
    }
    this.replan();
  }

  /** A manifest was added, replaced or removed. */
  onManifests(): void {
    for (const { pages } of this.#tabs.values()) pages.clear();
    this.#findings.clear();
    this.#isListOutdated = true;
    this.replan();
  }

  /** A piece of a file was verified. */
  onPiece(listedUrl: string, bytes: number, isFromPeer: boolean): void {
    const [tab] = this.#fetching.get(listedUrl) ?? [];
    if (!tab || !isFromPeer) return this.#hold();
    tab.spentBytes += bytes;
    this.#parts.ledger.prefetched(listedUrl, bytes);
    if ([...this.#fetching.values()].every(([, , file]) => file.missingBytes() === 0)) this.replan();
  }

  /** Call when a peer has connected or left. */
  replan(): void {
    this.#recheckMs = FIRST_RECHECK_MS;
    if (this.#state === "planning") this.#state = "outdated";
    if (this.#state !== "idle" || this.#tabs.size + this.#fetching.size === 0) return;
    this.#state = "due";
    this.#planIn(PLAN_DELAY_MS);
  }

  close(): void {
    this.#state = "closed";
    clearTimeout(this.#timer);
    clearTimeout(this.#holdTimer);
    this.#unwatch();
  }

  /** The page is loading a file, maybe by the Service Worker's own request, which the engine does not wait for. */
  #hold(): void {
    if (this.#tabs.size === 0 || this.#state === "closed") return;
    if (this.#holdTimer === undefined) this.replan();
    clearTimeout(this.#holdTimer);
    this.#holdTimer = setTimeout(() => {
      this.#holdTimer = undefined;
      this.replan();
    }, HOLD_MS);
  }

  #planIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#plan().catch(warnInConsole), ms);
  }

  async #plan(): Promise<void> {
    this.#state = "planning";
    for (const known of [this.#findings, this.#needed]) if (known.size > MAX_FINDINGS) known.clear();
    await Promise.allSettled(this.#candidates().map((candidate) => this.#inspect(candidate)));
    this.#decide();
  }

  /** Without a wait, so that the budget cannot change before the engine has the list. */
  #decide(): void {
    if (this.#state === "closed") return;
    const candidates = this.#candidates();
    this.#fetch(this.#choose(candidates));
    this.#reportStored();
    const isOutdated = this.#state === "outdated";
    this.#state = "idle";
    if (isOutdated) return this.replan();
    if (!candidates.some((candidate) => this.#isNeeded(candidate))) return;
    this.#planIn(this.#recheckMs);
    this.#recheckMs = Math.min(LAST_RECHECK_MS, 2 * this.#recheckMs);
  }

  /** The files of all hints, the most important first, each once. */
  #candidates(): Candidate[] {
    const { source, conditions } = this.#parts;
    if (!source.hasPeers || conditions.sharingLimit !== "none" || this.#holdTimer !== undefined) return [];
    const candidates = new Map<string, Candidate>();
    for (const tab of [...this.#tabs.values()].reverse()) {
      const entries = tab.hints.hints.map((hint, at) => {
        const rank = hint[0] === "named" ? "named" : at === 0 ? "first" : "other";
        return [rank + hint, tab.pages.get(rank + hint) ?? this.#open(hint, tab, MAX_PARTS[rank])] as const;
      });
      tab.pages = new Map(entries);
      const pages = [...tab.pages.values()];
      for (const url of [...pages.flatMap(({ urls }) => urls), ...pages.flatMap(({ guesses }) => guesses)]) {
        const file = candidates.size < MAX_CANDIDATES && !candidates.has(url) && source.find(url);
        if (file) candidates.set(url, [tab, url, file]);
      }
    }
    return [...candidates.values()];
  }

  #open(hint: PrefetchHint, tab: TabState, maxParts: number): PageFiles {
    const [kind, url] = hint;
    // Only once: the part may displace another.
    if (kind === "named" && !this.#needed.has(url)) this.#parts.source.need(url);
    if (kind === "named") this.#needed.add(url);
    const page = filesOf(hint, this.#parts.source);
    const mayRequest = () => tab.requestedParts < maxParts && ++tab.requestedParts > 0;
    const add = async (route: string) => {
      const { urls, guesses } = await this.#parts.routes.find(route, mayRequest);
      page.urls.push(...urls);
      page.guesses.push(...guesses);
      this.replan();
    };
    // Without its table, a page loads as it would without prefetching.
    void Promise.allSettled(page.routes.map(add));
    return page;
  }

  #isNeeded([tab, url, file]: Candidate): boolean {
    const missingBytes = file.missingBytes();
    const fits = missingBytes <= this.#parts.budgetBytes - tab.spentBytes;
    return missingBytes > 0 && fits && !this.#findings.get(url)?.isCached;
  }

  /** Finds out who has the file. */
  async #inspect(candidate: Candidate): Promise<void> {
    if (!this.#isNeeded(candidate)) return;
    const [, url, file] = candidate;
    const findings = this.#findings.get(url) ?? {};
    this.#findings.set(url, findings);
    findings.isOffered = await file.isOffered();
    const { site } = this.#parts;
    if (site?.wasMirrored?.(url)) findings.isCached = true;
    if (findings.isOffered)
      findings.isCached ??= (await site?.readCached(url))?.byteLength === file.sizeBytes;
  }

  /** Whole files only: the rest of a file would come from the origin as a range, which is not compressed. */
  #choose(candidates: readonly Candidate[]): Candidate[] {
    const plannedBytes = new Map<TabState, number>();
    return candidates.filter((candidate) => {
      const [tab, url, file] = candidate;
      if (!this.#isNeeded(candidate) || !this.#findings.get(url)?.isOffered) return false;
      const bytes = (plannedBytes.get(tab) ?? tab.spentBytes) + file.missingBytes();
      if (bytes > this.#parts.budgetBytes) return false;
      plannedBytes.set(tab, bytes);
      return true;
    });
  }

  #fetch(chosen: readonly Candidate[]): void {
    const before = [...this.#fetching.keys()];
    this.#fetching = new Map(chosen.map((candidate) => [candidate[2].url, candidate]));
    const urls = [...this.#fetching.keys()];
    if (!this.#isListOutdated && String(urls) === String(before)) return;
    this.#parts.source.fetchInBackground(urls);
    this.#parts.site?.onFetching?.(urls);
    this.#isListOutdated = false;
  }

  #reportStored(): void {
    const { source } = this.#parts;
    const isStored = (url: string) => kindOf(url) !== "page" && source.find(url)?.missingBytes() === 0;
    for (const { pages } of this.#tabs.values())
      for (const page of pages.values()) {
        const stored = [...page.urls, ...page.guesses].filter(isStored);
        if (stored.length === (this.#reported.get(page) ?? 0)) continue;
        this.#reported.set(page, stored.length);
        this.#parts.site?.onStored(page.page, stored);
      }
  }
}
