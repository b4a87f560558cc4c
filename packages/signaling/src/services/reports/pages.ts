import { minute, type VisitGroup } from "@rivulet/sdk/protocol";
import type { LedgerRow } from "./ledger.ts";
import type { ComparedVisit } from "./strata.ts";

const RETURN_MS = 5 * minute;
/** Bounds the memory. A further page keeps what it has added to the verdict, and adds no more. */
const MAX_ABSENT = 20_000;

/** What outlasts a page's connections. Its group is drawn once, so it is one sample however often it reconnects. */
export interface Page {
  /** Its site and peer id. */
  readonly key: string;
  /** Undefined until a report is accepted. */
  visit?: Visit;
  visits: number;
  lcpSamples: number;
}

export interface Visit {
  readonly group: VisitGroup;
  readonly beganAt: number;
  /** Where it is counted, as long as it has had no title. */
  untitledIn: LedgerRow | undefined;
  /** `due`: it counts for the verdict as soon as its site has a row. */
  compared: ComparedVisit | "due" | undefined;
}

/** Pages whose connection has closed, and that may reconnect. */
export class AbsentPages {
  readonly #pages = new Map<string, { readonly page: Page; until?: number }>();

  add(page: Page): void {
    if (page.visit && this.#pages.size < MAX_ABSENT) this.#pages.set(page.key, { page });
  }

  /** The page that returns, or a new one. */
  take(key: string): Page {
    const absent = this.#pages.get(key);
    this.#pages.delete(key);
    return absent?.page ?? { key, visits: 0, lcpSamples: 0 };
  }

  sweep(now: number): void {
    for (const [key, absent] of this.#pages) {
      absent.until ??= now + RETURN_MS;
      if (absent.until <= now) this.#pages.delete(key);
    }
  }
}
