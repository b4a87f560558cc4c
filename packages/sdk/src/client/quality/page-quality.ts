import { second } from "../../base/time.ts";
import { isPageEnding } from "../../platform/page-lifecycle.ts";
import { SHARED } from "../../platform/page-shared.ts";
import type { EarlyMedia } from "./early-media.ts";
import { watchLargestPaint } from "./largest-paint.ts";
import { type EarlyStart, MeasuredMedia, type MediaPage, type PlayerState } from "./measured-media.ts";
import { addQuality, NO_QUALITY, type QualityStats } from "./quality-stats.ts";

/** A page's scripts share one `PageQuality`, under this key of the document. */
export const QUALITY = Symbol.for(`${SHARED}quality`);

export interface MeasuredPage {
  [QUALITY]?: PageQuality;
}

/** One Rivulet's share of what its page measures. */
export interface QualityReader {
  /** What the page measured and reported before it had an engine. */
  readonly reported?: QualityStats | undefined;
  /** All since the last call, up to this moment. */
  take(): QualityStats;
  /** Measures an element; with `player`, for this reader alone. */
  measure(media: HTMLMediaElement, player?: PlayerState): void;
  close(): void;
}

interface Account {
  readonly sizeOf: MediaPage["sizeOf"];
  readonly onChange: (() => void) | undefined;
  untaken: QualityStats;
}

/** Starts measuring at the first call. Undefined outside a page. `earlier`: see `EarlyMedia`. */
export function pageQuality(earlier?: ReadonlyMap<HTMLMediaElement, EarlyStart>): PageQuality | undefined {
  // Servers that render pages may define some of these: Angular has the classes, and no document.
  if (!globalThis.HTMLVideoElement || !globalThis.document || !globalThis.addEventListener) return undefined;
  const page = document as MeasuredPage;
  page[QUALITY] ??= new PageQuality(earlier);
  return page[QUALITY];
}

/** What an instance knows before it has a reader. */
export interface UnmeasuredVisit {
  readonly media: EarlyMedia;
  readonly siteOptions: { readonly consent?: unknown };
  quality: Pick<QualityReader, "measure">;
}

/** Gives a visit its next reader. */
export function readerFor(
  visit: UnmeasuredVisit,
  sizeOf: Account["sizeOf"],
  onChange?: () => void,
): QualityReader | undefined {
  // Another instance may have measured before the visitor's consent.
  const isTooEarly = visit.siteOptions.consent && visit.quality === visit.media && QUALITY in document;
  const { seen } = visit.media;
  const reader = pageQuality(seen)?.reader(sizeOf, onChange);
  for (const [media, { player }] of seen) reader?.measure(media, player);
  seen.clear();
  if (isTooEarly) reader?.take();
  if (reader) visit.quality = reader;
  return reader;
}

/**
 * Measures a page's videos and its Largest Contentful Paint, whatever engine runs and whether or not it has peers. Each
 * figure goes to one reader: that which was given the element, or else the oldest.
 */
export class PageQuality {
  /** Each is called with every element that plays, at least once a second. */
  readonly watchers = new Set<(media: HTMLMediaElement) => void>();
  readonly #measured = new WeakMap<HTMLMediaElement, MeasuredMedia>();
  readonly #owners = new WeakMap<HTMLMediaElement, Account>();
  readonly #running = new Set<MeasuredMedia>();
  readonly #accounts = new Set<Account>();
  /** For a reader that is still loading. Undefined once the last one has closed: that playback is without Rivulet. */
  #held: QualityStats | undefined = NO_QUALITY;
  readonly #endPaint = watchLargestPaint((lcpMs) => this.#count({ pageViews: 1, lcpMs }));
  #isLeft = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(earlier?: ReadonlyMap<HTMLMediaElement, EarlyStart>) {
    for (const [media, start] of earlier ?? []) this.#mediaOf(media).continue(start);
    this.observe(document);
    for (const type of ["pagehide", "pageshow", "visibilitychange"])
      addEventListener(type, () => this.#onVisibility(type), true);
  }

  /** Measures every `<video>` in a tree. Media events do not leave a shadow root. */
  observe(root: Document | ShadowRoot): void {
    for (const type of ["loadstart", "play"]) root.addEventListener(type, this.#onMediaEvent, true);
    for (const video of root.querySelectorAll("video")) this.#mediaOf(video).update();
  }

  /** For an element that is measured already, it replaces the given members of `player`, and reads them again. */
  measure(media: HTMLMediaElement, player?: PlayerState): void {
    this.#held ??= NO_QUALITY;
    const measured = this.#mediaOf(media);
    measured.player = { ...measured.player, ...player };
    measured.update();
  }

  /** `onChange`: called for each start, stall and page view. */
  reader(sizeOf: Account["sizeOf"], onChange?: () => void): QualityReader {
    const account = { sizeOf, onChange, untaken: this.#held ?? NO_QUALITY };
    this.#held = NO_QUALITY;
    this.#accounts.add(account);
    return {
      take: () => {
        this.#update();
        const { untaken } = account;
        account.untaken = NO_QUALITY;
        return untaken;
      },
      measure: (media, player) => {
        if (!this.#accounts.has(account)) return;
        if (player) this.#owners.set(media, account);
        this.measure(media, player);
      },
      close: () => {
        if (!this.#accounts.delete(account)) return;
        // React's strict mode replaces its first instance immediately.
        this.#count(account.untaken);
        account.untaken = NO_QUALITY;
        if (this.#accounts.size === 0) this.#held = undefined;
      },
    };
  }

  readonly #onMediaEvent = ({ target }: Event): void => {
    const media = target as HTMLMediaElement;
    if (media.localName === "video") this.#mediaOf(media).update();
  };

  #mediaOf(media: HTMLMediaElement): MeasuredMedia {
    const measured: MeasuredMedia =
      this.#measured.get(media) ??
      new MeasuredMedia(media, {
        isHidden: () => this.#isHidden,
        sizeOf: (url) => this.#accountOf(media)?.sizeOf(url),
        count: (period) => this.#count(period, media),
        onUpdate: (isRunning) => {
          this.#onUpdate(measured, isRunning);
          if (isRunning) for (const watcher of this.watchers) watcher(media);
        },
      });
    this.#measured.set(media, measured);
    return measured;
  }

  #accountOf(media?: HTMLMediaElement): Account | undefined {
    const owner = media && this.#owners.get(media);
    return owner && this.#accounts.has(owner) ? owner : [...this.#accounts][0];
  }

  #count(period: Partial<QualityStats>, media?: HTMLMediaElement): void {
    const account = this.#accountOf(media);
    if (account) account.untaken = addQuality(account.untaken, period);
    else this.#held &&= addQuality(this.#held, period);
    if (period.starts || period.stalls || period.pageViews) account?.onChange?.();
  }

  get #isHidden(): boolean {
    return this.#isLeft || isPageEnding();
  }

  #onVisibility(type: string): void {
    if (type !== "visibilitychange") this.#isLeft = type === "pagehide";
    this.#update();
    // A start that was due while the page was hidden begins now.
    if (!this.#isHidden) this.observe(document);
  }

  #onUpdate(measured: MeasuredMedia, isRunning: boolean): void {
    this.#running[isRunning ? "add" : "delete"](measured);
    if (!isRunning) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.#update();
    }, second);
  }

  #update(): void {
    if (this.#isHidden) this.#endPaint();
    for (const measured of this.#running) measured.update();
  }
}
