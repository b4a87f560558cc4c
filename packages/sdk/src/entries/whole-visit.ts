import type { RivuletError } from "../base/errors.ts";
import type { GivenOptions } from "../client/options.ts";
import { pageQuality } from "../client/quality/page-quality.ts";
import type { SegmentKeeper } from "../client/segments/hand-over.ts";
import type { SegmentDetails } from "../client/segments/playback.ts";
import * as reports from "../client/stats/waiting-reports.ts";
import type { Loader } from "../page/loader.ts";
import { reportOriginOnly } from "../page/origin-only.ts";
import { WaitingPage } from "../page/presence/waiting-page.ts";
import { VisitState } from "../page/visit-state.ts";

/** `reportOriginOnly` loads no other. */
const scripts = { load: async () => reports } as Loader;

/** Counts and reports for an instance of `@rivulet/sdk` in a page that cannot use peers. */
export class OriginOnlyVisit extends VisitState implements SegmentKeeper {
  override isOriginOnly = true;
  readonly #stopped = new AbortController();

  constructor(options: GivenOptions) {
    super(scripts, options);
    pageQuality();
  }

  /** `error`: the one with which the instance has failed. */
  report(error: RivuletError): void {
    reportOriginOnly(this, { error, signal: this.#stopped.signal, WaitingPage }).catch(() => undefined);
  }

  keep(url: string, bytes: Uint8Array, details: SegmentDetails): void {
    this.countSegment(url, bytes.byteLength, details);
  }

  bypassed(bytes: number): void {
    this.count("not-listed", bytes);
  }

  stop(): void {
    this.#stopped.abort();
  }
}
