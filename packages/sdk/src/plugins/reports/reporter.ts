import { second } from "../../base/time.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { Account, Counter } from "../../client/stats/account.ts";
import { watchPageEnd } from "../../platform/page-lifecycle.ts";
import type { ReportChannel } from "../../platform/tracker/client.ts";
import {
  FALLBACK_REASONS,
  type QualityChange,
  REPORT_COUNTS,
  type ReportMessage,
  type VisitGroup,
} from "../../protocol/signaling/report.ts";

/** A server cannot make pages report more often than this. */
const MIN_INTERVAL_MS = second / 4;
/** Players side by side request segments in turn, and must not cause a report each time. */
const MIN_TITLE_MS = 5 * second;

interface ReporterParts {
  readonly now: () => number;
  readonly account: Account;
  readonly policy: { readonly group: VisitGroup; onChange(listener: () => void): () => void };
  readonly quality: { take(): QualityChange };
}

/** Sends the signaling server what has changed in a visit. What it cannot send goes into its next report. */
export class Reporter {
  readonly #parts: ReporterParts;
  #settle: ((isEnd: boolean) => void) | undefined;
  #channel: ReportChannel | undefined;
  #group: VisitGroup;
  #title: { readonly playlist: string; readonly name: () => string; readonly since: number } | undefined;
  #timer: ReturnType<typeof setInterval> | undefined;
  #stopWatching: (() => void)[] = [];

  constructor(parts: ReporterParts) {
    this.#parts = parts;
    this.#group = parts.policy.group;
  }

  /** `settle`: brings the account up to date before each report. `isEnd`: the page closes. */
  start(settle: (isEnd: boolean) => void = () => undefined): void {
    this.#settle = settle;
    this.#stopWatching = [
      watchPageEnd({ onEnd: () => this.#send({ isEnd: true }), onHidden: () => this.#send() }),
      this.#parts.policy.onChange(() => this.#changeGroup()),
    ];
    this.#begin();
  }

  /** A server that takes reports has welcomed this page, and its policy is in force. */
  welcomed(channel: ReportChannel): void {
    this.#channel = channel;
    this.#begin();
  }

  /**
   * A player has requested media. From now on the page's figures count for that title. Its name is read for each
   * report: the rules that take a token out of it come with the server's welcome.
   */
  played(playlist: string, name: () => string): void {
    const now = this.#parts.now();
    if (this.#title && (this.#title.playlist === playlist || now < this.#title.since + MIN_TITLE_MS)) return;
    this.#send();
    this.#title = { playlist, name, since: now };
  }

  /** Call it while the connection is still open. */
  close(): void {
    this.#send({ isEnd: true });
    clearInterval(this.#timer);
    for (const stop of this.#stopWatching) stop();
    this.#settle = undefined;
  }

  #begin(): void {
    if (!this.#settle || !this.#channel) return;
    clearInterval(this.#timer);
    this.#timer = setInterval(() => this.#send(), Math.max(this.#channel.everyMs, MIN_INTERVAL_MS));
    this.#group = this.#parts.policy.group;
    this.#send({ evenIfEmpty: true });
  }

  #changeGroup(): void {
    const { group } = this.#parts.policy;
    if (group === this.#group) return;
    this.#send();
    this.#group = group;
    this.#send({ evenIfEmpty: true });
  }

  /** `evenIfEmpty`: the server counts a viewer from its first report on. */
  #send({ isEnd = false, evenIfEmpty = false } = {}): void {
    if (!this.#settle || !this.#channel?.isOpen) return;
    this.#settle(isEnd);
    const { account } = this.#parts;
    const { totals, reported } = account;
    // Estimated sizes have fractions. Rounding the totals keeps the sum of all reports exact.
    const changes = (names: readonly Counter[]) =>
      names.map((name) => [name, Math.round(totals[name] ?? 0) - Math.round(reported[name] ?? 0)] as const);
    const counts = changes(REPORT_COUNTS);
    const reasons = changes(FALLBACK_REASONS).filter(([, bytes]) => bytes > 0);
    const quality = this.#parts.quality.take();
    const values = [...counts, ...reasons, ...Object.entries(quality)];
    const { cause } = pageNotes();
    if (!evenIfEmpty && !cause && !values.some(([, value]) => value > 0)) return;
    const sequence = reported.sequence ?? 0;
    account.reported = { ...totals, sequence: sequence + 1 };
    const title = this.#title?.name();
    this.#channel.send({
      type: "report",
      group: this.#group,
      sequence,
      ...(title && { title }),
      ...(cause && { cause }),
      originBytes: Object.fromEntries(reasons),
      ...(Object.fromEntries(counts) as Pick<ReportMessage, (typeof REPORT_COUNTS)[number]>),
      quality,
    });
  }
}
