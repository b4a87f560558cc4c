import { MIB } from "../../../base/bytes.ts";
import { second } from "../../../base/time.ts";
import type { Conditions } from "../../../platform/conditions.ts";
import type { PrefetchSite, Wish, Wishes } from "../../next-page/wishes.ts";
import type { PrefetchLedger } from "./ledger.ts";
import { isScanned, kindOf, type Listing, PageFiles, scan } from "./page-files.ts";
import type { Viewport } from "./srcset.ts";
import type { References } from "./text-references.ts";

/** A listed file, as the engine has it now. */
export interface PrefetchFile {
  /** As the manifest has it. */
  readonly url: string;
  readonly sizeBytes: number;
  missingBytes(): number;
  /** Whether connected peers have all that is missing. */
  isOffered(): Promise<boolean>;
  /** The verified bytes; undefined unless the store has them all. */
  read(): Promise<Uint8Array | undefined>;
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
  readonly viewport: () => Viewport;
  readonly site: PrefetchSite | undefined;
}

interface TabState {
  readonly path: string;
  wishes: Wishes;
  /** By wish, in their order. */
  pages: Map<string, PageFiles>;
  spentBytes: number;
}

/** What is known of a file, beyond what the engine knows. */
interface Findings {
  isOffered?: boolean;
  /** Whether the HTTP cache has it; undefined before that was checked. */
  isCached?: boolean;
  references?: References;
}

type Candidate = readonly [tab: TabState, url: string, file: PrefetchFile];

/** What is known of the first pages decides whether the budget is left for later ones. */
const MAX_PAGES_IN_FLIGHT = 4;
const MAX_CANDIDATES = 400;
const MAX_FINDINGS = 2000;
/** Scanning runs on the main thread. */
const MAX_SCANNED_BYTES = 3 * MIB;
/** Events within this time lead to one plan. */
const PLAN_DELAY_MS = second / 50;
/** The page counts as loading until this long after its last piece. */
const HOLD_MS = 0.3 * second;
/** No event says that a peer has got a file, so that is checked at growing intervals. */
const FIRST_RECHECK_MS = second / 4;
const LAST_RECHECK_MS = 16 * second;

/**
 * Decides which files to prefetch for the wishes of all tabs. Each plan starts from what the store and peers have now,
 * so a peer that leaves, or a wish that changes, needs no handling of its own.
 */
export class Prefetcher {
  readonly #parts: PrefetcherParts;
  /** The tab that changed its wishes last comes last. */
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

  /** Replaces a tab's wishes. Undefined: the tab has closed. */
  want(tab: object, wishes: Wishes | undefined): void {
    const before = this.#tabs.get(tab);
    this.#tabs.delete(tab);
    if (wishes && this.#parts.budgetBytes > 0) {
      const path = wishes.page.replace(/[?#].*/s, "");
      const state = before?.path === path ? before : { path, pages: new Map(), spentBytes: 0 };
      this.#tabs.set(tab, Object.assign(state, { wishes }));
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
    const [tab, , file] = this.#fetching.get(listedUrl) ?? [];
    if (!tab || !isFromPeer) return this.#hold();
    tab.spentBytes += bytes;
    this.#parts.ledger.prefetched(listedUrl, bytes);
    // Another file leads to no further ones, so the next check reports it in time.
    const awaited = isScanned(listedUrl) ? [file] : [...this.#fetching.values()].map(([, , one]) => one);
    if (awaited.every((one) => one?.missingBytes() === 0)) this.replan();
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
    this.#timer = setTimeout(() => void this.#plan(), ms);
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

  /** The files of all wishes, the most important first, each once. */
  #candidates(): Candidate[] {
    const { source, conditions } = this.#parts;
    if (!source.hasPeers || conditions.sharingLimit !== "none" || this.#holdTimer !== undefined) return [];
    const candidates = new Map<string, Candidate>();
    for (const tab of [...this.#tabs.values()].reverse()) {
      const { page: from, wishes } = tab.wishes;
      const pageOf = (wish: Wish) => tab.pages.get(String(wish)) ?? this.#open(wish, from);
      tab.pages = new Map(wishes.map((wish) => [String(wish), pageOf(wish)]));
      const pages = [...tab.pages.values()];
      for (const page of pages) page.follow((url) => this.#findings.get(url)?.references);
      for (const url of [
        ...pages.flatMap(({ urls }) => urls),
        ...pages.flatMap(({ guesses }) => [...guesses]),
      ]) {
        const file = candidates.size < MAX_CANDIDATES && !candidates.has(url) && source.find(url);
        if (file) candidates.set(url, [tab, url, file]);
      }
    }
    return [...candidates.values()];
  }

  #open(wish: Wish, from: string): PageFiles {
    const [kind, url] = wish;
    // A part comes from the origin, so it is loaded for no mere link, and only once: it may displace another.
    if (kind === "named" && !this.#needed.has(url)) this.#parts.source.need(url);
    if (kind === "named") this.#needed.add(url);
    return new PageFiles(wish, from, this.#parts.source);
  }

  #isNeeded([tab, url, file]: Candidate): boolean {
    const missingBytes = file.missingBytes();
    const fits = missingBytes <= this.#parts.budgetBytes - tab.spentBytes;
    return missingBytes > 0 && fits && !this.#findings.get(url)?.isCached;
  }

  /** Finds out who has the file, and scans it if this browser does. */
  async #inspect(candidate: Candidate): Promise<void> {
    const [, url, file] = candidate;
    const findings = this.#findings.get(url) ?? {};
    this.#findings.set(url, findings);
    const needsScan = !findings.references && isScanned(url) && file.sizeBytes <= MAX_SCANNED_BYTES;
    let bytes = needsScan ? await file.read() : undefined;
    if (this.#isNeeded(candidate)) {
      findings.isOffered = await file.isOffered();
      if (findings.isCached === undefined && (findings.isOffered || needsScan)) {
        const cached = await this.#parts.site?.readCached(url);
        findings.isCached = cached?.byteLength === file.sizeBytes;
        if (cached && findings.isCached) bytes = new Uint8Array(cached);
      }
    }
    if (!needsScan || !bytes) return;
    findings.references = scan(url, new TextDecoder().decode(bytes), this.#parts.viewport());
    this.replan();
  }

  /** Whole files only: the rest of a file would come from the origin as a range, which is not compressed. */
  #choose(candidates: readonly Candidate[]): Candidate[] {
    const plannedBytes = new Map<TabState, number>();
    let pages = 0;
    return candidates.filter((candidate) => {
      const [tab, url, file] = candidate;
      if (!this.#isNeeded(candidate) || !this.#findings.get(url)?.isOffered) return false;
      const bytes = (plannedBytes.get(tab) ?? tab.spentBytes) + file.missingBytes();
      if (bytes > this.#parts.budgetBytes) return false;
      if (kindOf(url) === "page" && ++pages > MAX_PAGES_IN_FLIGHT) return false;
      plannedBytes.set(tab, bytes);
      return true;
    });
  }

  #fetch(chosen: readonly Candidate[]): void {
    const before = [...this.#fetching.keys()];
    this.#fetching = new Map(chosen.map((candidate) => [candidate[2].url, candidate]));
    const urls = [...this.#fetching.keys()];
    if (this.#isListOutdated || String(urls) !== String(before)) this.#parts.source.fetchInBackground(urls);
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
