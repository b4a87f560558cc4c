import {
  type CauseName,
  type PeerId,
  type ReportMessage,
  type SitePolicy,
  second,
  type VisitGroup,
} from "@rivulet/sdk/protocol";
import type { Caller } from "../../admission/permissions.ts";
import type { LimitScale } from "../../admission/rate-limits.ts";
import type { SignalingOptions } from "../../config/options.ts";
import { CountMap } from "../../maps.ts";
import type { AudienceStatus, Selection } from "../../monitoring/status.ts";
import type { ConnectionId } from "../../outgoing.ts";
import type { Runtime } from "../../ports.ts";
import { Counters, type CounterValues, type ReportResult, type Viewer } from "./counters.ts";
import { Ledger, type LedgerRow, type Moment, type Weights } from "./ledger.ts";
import { isPublic, keyOf, markOf, shownTitle, siteName, titleName } from "./names.ts";
import { AbsentPages, type Page, type Visit } from "./pages.ts";
import { AddressLimits, ConnectionLimits, MAX_REPORT_BYTES } from "./report-limits.ts";
import { ComparedVisit } from "./strata.ts";
import { type Part, partOf, statusOf } from "./summary.ts";
import { AT, tallyOf, tallyWith } from "./tally.ts";

/** How often viewers are counted, and rows go to the largest audiences. */
const CENSUS_MS = 5 * second;
/** Of one page: a policy changes its group now and then, and a leader tab reports for other tabs too. */
const MAX_VISITS = 4;
const MAX_LCP_SAMPLES = 4;

interface AudienceParts {
  readonly options: Pick<SignalingOptions, "reportMs" | "maxMessageBytes" | "maxConnectionsPerAddress">;
  readonly scaleOf?: LimitScale;
  readonly runtime: Pick<Runtime, "epochNow">;
  readonly policyOf: (site: string) => SitePolicy;
}

/** A connection that reports. It is forgotten when it closes, and nothing that outlives it refers to it. */
interface Reporter {
  readonly address: string;
  readonly site: string;
  readonly limits: ConnectionLimits;
  title: string;
  cause?: CauseName | undefined;
  readonly page: Page;
  /** Where it counts as a viewer; undefined until a report is accepted. */
  row?: LedgerRow | undefined;
}

export interface ReceivedReport {
  readonly caller: Caller;
  readonly peer: PeerId;
  readonly report: ReportMessage;
  /** Its size on the wire. */
  readonly bytes: number;
}

/** Adds up the reports of this process's pages. */
export class Audience {
  /** What the welcome offers; undefined when reports are off. */
  readonly reportMs: number | undefined;
  readonly ledger = new Ledger();
  readonly #counters = new Counters();
  readonly #parts: AudienceParts;
  readonly #addresses: AddressLimits;
  readonly #reporters = new Map<ConnectionId, Reporter>();
  readonly #absent = new AbsentPages();
  #censusAt: number | undefined;

  constructor(parts: AudienceParts) {
    const { reportMs, maxMessageBytes, maxConnectionsPerAddress } = parts.options;
    this.#parts = parts;
    // A message over the limit may cost a page its connection.
    this.reportMs = reportMs > 0 && maxMessageBytes >= MAX_REPORT_BYTES ? reportMs : undefined;
    this.#addresses = new AddressLimits(maxConnectionsPerAddress, parts.scaleOf);
  }

  /** Whether a report of this size is within the connection's limits for reports. */
  expects(connection: ConnectionId, bytes: number, now: number): boolean {
    if (this.reportMs === undefined || bytes > MAX_REPORT_BYTES) return false;
    return this.#reporters.get(connection)?.limits.rate.has(now) ?? true;
  }

  receive(connection: ConnectionId, received: ReceivedReport, now: number): void {
    const { reportMs } = this;
    if (reportMs === undefined) return;
    const reporter = this.#reporters.getOrInsertComputed(connection, () =>
      this.#reporterOf(received, reportMs),
    );
    const result = this.#judge(reporter, received, now);
    this.count(result);
    if (result !== "accepted") return;
    const { report } = received;
    reporter.title = titleName(report.title);
    reporter.cause = report.cause;
    const row = this.ledger.enter(reporter, now);
    this.#seat(reporter, row);
    this.#witness(row, connection, reporter);
    this.#add(row, reporter, report, { now, epoch: this.#parts.runtime.epochNow() });
  }

  count(result: ReportResult): void {
    this.#counters.count(result);
  }

  close(connection: ConnectionId): void {
    const reporter = this.#reporters.get(connection);
    if (!reporter) return;
    this.#reporters.delete(connection);
    this.#seat(reporter, undefined);
    this.#absent.add(reporter.page);
  }

  /** To be called about once a second. */
  sweep(now: number): void {
    this.#censusAt ??= now;
    const elapsedMs = now - this.#censusAt;
    if (elapsedMs < CENSUS_MS) return;
    this.#censusAt = now;
    this.#addresses.sweep(now);
    this.#absent.sweep(now);
    const epoch = this.#parts.runtime.epochNow();
    const weights = this.#weights();
    this.ledger.elect(weights, elapsedMs, { now, epoch });
    for (const reporter of this.#reporters.values())
      if (reporter.row) this.#seat(reporter, this.ledger.rowOf(reporter));
    this.ledger.peaks.sweep(this.ledger.rows, epoch);
    const publicTitles = new Map<string, number>();
    for (const [row, viewers] of this.#viewersByRow()) {
      row.history.add(tallyWith(AT.viewerMs, viewers * elapsedMs), epoch);
      if (row.title === "") continue;
      row.isShared ||= viewers > 1;
      if (isPublic(row)) publicTitles.set(keyOf(row), weights.titles.get(keyOf(row)) ?? 0);
    }
    this.#counters.elect({ sites: weights.sites, titles: publicTitles }, elapsedMs, now);
  }

  /** This process's share of a status. */
  part(selection: Selection): Part {
    const now = this.#parts.runtime.epochNow();
    return partOf(selection, {
      ledger: this.ledger,
      viewers: this.#viewersByRow(),
      pages: this.#reporters.values(),
      now,
    });
  }

  /** `parts`: of all processes. */
  status(selection: Selection, parts: readonly Part[] = [this.part(selection)]): AudienceStatus {
    const { runtime, policyOf } = this.#parts;
    return statusOf(selection, { parts, policyOf, now: runtime.epochNow() });
  }

  /** The counters, with the present viewers. */
  counters(): CounterValues {
    const viewers = [...this.#reporters.values()].flatMap((reporter) =>
      reporter.row && reporter.page.visit
        ? [viewerOf(reporter, reporter.row, reporter.page.visit.group)]
        : [],
    );
    return this.#counters.read(viewers);
  }

  #reporterOf({ caller, peer }: ReceivedReport, reportMs: number): Reporter {
    const site = siteName(caller.site);
    const page = this.#absent.take(`${site} ${peer}`);
    return { address: caller.address, site, limits: new ConnectionLimits(reportMs), title: "", page };
  }

  #seat(reporter: Reporter, row: LedgerRow | undefined): void {
    this.ledger.peaks.move(reporter.row, row, this.#parts.runtime.epochNow());
    reporter.row = row;
  }

  #judge({ address, limits }: Reporter, { report, bytes }: ReceivedReport, now: number): ReportResult {
    if (bytes > MAX_REPORT_BYTES) return "too-large";
    if (!limits.rate.take(now)) return "rate-limited";
    const isPlausible = limits.isPlausible(report, now) && this.#addresses.isPlausible(address, report, now);
    return isPlausible ? "accepted" : "implausible";
  }

  /** Notes what shows that a title is not one person's. */
  #witness(row: LedgerRow, connection: ConnectionId, { address }: Reporter): void {
    if (row.title === "" || isPublic(row)) return;
    const other = row.reporter === connection ? undefined : row.reporter;
    row.isShared = other !== undefined && this.#reporters.get(other)?.title === row.title;
    row.marks |= markOf(address);
    row.reporter = connection;
  }

  #add(row: LedgerRow, reporter: Reporter, report: ReportMessage, { now, epoch }: Moment): void {
    const { group } = report;
    const { page, site } = reporter;
    const { lcpMs, ...withoutLcp } = report.quality;
    const isExtraLcp = lcpMs !== undefined && ++page.lcpSamples > MAX_LCP_SAMPLES;
    const tally = tallyOf(isExtraLcp ? { ...report, quality: withoutLcp } : report);
    if (page.visit?.group !== group) {
      const isCountedElsewhere = !page.visit && Boolean(report.sequence);
      const isCounted = !isCountedElsewhere && ++page.visits <= MAX_VISITS;
      if (isCounted) tally[AT.visits[group]] = 1;
      const isDue = isCounted && isCompared(group) && this.#addresses.mayCompare(reporter.address, now);
      const untitledIn = isCounted && row.title === "" ? row : undefined;
      page.visit = { group, beganAt: epoch, untitledIn, compared: isDue ? "due" : undefined };
    }
    const { visit } = page;
    row.history.add(tally, epoch);
    this.#counters.add(viewerOf(reporter, row, group), tally, now);
    if (row.title !== "") this.#moveToTitle(visit, row);
    if (visit.compared === "due" && isCompared(group) && this.ledger.hasSite(site))
      visit.compared = new ComparedVisit(this.ledger.strata.at(site, visit.beganAt), group);
    if (visit.compared !== "due") visit.compared?.add(tally, report.quality, epoch);
  }

  /** A page may report before it plays; its visit counts for its first title. */
  #moveToTitle(visit: Visit, row: LedgerRow): void {
    const from = visit.untitledIn;
    visit.untitledIn = undefined;
    if (!from || !this.ledger.holds(from)) return;
    from.history.add(tallyWith(AT.visits[visit.group], -1), visit.beganAt);
    row.history.add(tallyWith(AT.visits[visit.group], 1), visit.beganAt);
  }

  #viewersByRow(): Map<LedgerRow, number> {
    const viewers = new CountMap<LedgerRow>();
    for (const { row } of this.#reporters.values()) if (row) viewers.add(row);
    return viewers;
  }

  #weights(): Weights {
    const pages = new CountMap();
    const viewers = [...this.#reporters.values()].filter(({ row, site }) => row && site !== "");
    for (const { address } of viewers) pages.add(address);
    const weights = { sites: new CountMap(), titles: new CountMap() };
    for (const viewer of viewers) {
      const weight = 1 / pages.of(viewer.address);
      weights.sites.add(viewer.site, weight);
      if (viewer.title !== "" && this.ledger.hasSite(viewer.site)) weights.titles.add(keyOf(viewer), weight);
    }
    return weights;
  }
}

function viewerOf({ site, cause }: Reporter, row: LedgerRow, group: VisitGroup): Viewer {
  return { site, title: shownTitle(row), group, cause };
}

function isCompared(group: VisitGroup): group is "treatment" | "control" {
  return group === "treatment" || group === "control";
}
