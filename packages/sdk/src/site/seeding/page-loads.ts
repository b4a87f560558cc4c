import { MIB } from "../../base/bytes.ts";
import { lastOf } from "../../base/compat.ts";
import type { Tab } from "../../page/tabs/messages.ts";
import type { RequestLog, TappedRequest } from "../../page/tag/request-log.ts";
import { type Load, loadOf, observeTimings, type Timing } from "../../platform/loads.ts";
import { isMarked, marked } from "../../platform/origin/mark.ts";
import { isPersonal } from "../../platform/origin/personal.ts";
import { takeEarlierLoads } from "../../plugins/reports/earlier-loads.ts";
import { watchPlayers } from "./player-loads.ts";
import { tapRequest } from "./request-tap.ts";

/** How much is kept until an engine runs. Copies of ranges leave room for the reports of what must not be seeded. */
const MAX_QUEUED_BYTES = 24 * MIB;
/** What a report without file contents counts as. */
const REPORT_BYTES = 1024;
/** Aborted requests may never get a Resource Timing entry. */
const MAX_OWN_REQUESTS = 500;
/** No manifest lists a URL with the build's query, and looking for a similar one takes time. */
const OWN_SCRIPT = /\/rivulet-[\w-]+\.js\?\w+$/;

/** An instance's role among the tabs. */
interface Role {
  readonly tab: Pick<Tab, "state" | "sizeOf" | "report"> | undefined;
  running(): Promise<unknown>;
}

/** By manifest, so that several instances in one page do not report a request twice. */
const watchers = new Map<string, PageLoads>();

export function reportPageLoads(
  { manifest, log }: { readonly manifest: string; readonly log: RequestLog },
  role: Role,
): void {
  const known = watchers.get(manifest);
  const loads = known ?? new PageLoads();
  watchers.set(manifest, loads);
  loads.roles.push(role);
  if (!known) loads.watch(log);
}

/** This page's requests with credentials so far. A new engine must know them before it searches the HTTP cache. */
export function personalLoads({ personal }: RequestLog): Load[] {
  return [...personal.keys()]
    .filter((url) => !isMarked(url))
    .map((url) => ({ kind: "request", url, isPersonal: true }));
}

/** Notices what this page loads without the engine, and reports it to the leader tab. */
class PageLoads {
  readonly roles: Role[] = [];
  #queue: Load[] = [];
  #queuedBytes = 0;
  #isWaiting = false;

  watch(log: RequestLog): void {
    const report = (load: Load) => this.report(load);
    const mayBeRevalidated = "mozInnerScreenX" in window;
    // WebKit's Resource Timing drops the fragment that marks the engine's requests, so those in flight are noted.
    const ownRequests: string[] = [];
    const onTiming = (timing: Timing) => {
      if (OWN_SCRIPT.test(timing.name)) return;
      const own = timing.initiatorType === "fetch" ? ownRequests.indexOf(marked(timing.name)) : -1;
      const [name] = own < 0 ? [] : ownRequests.splice(own, 1);
      report({ ...loadOf(timing, name), mayBeRevalidated, ...(log.counted.has(timing) && { wireBytes: 0 }) });
    };
    personalLoads(log).forEach(report);
    // The log's observer may not have been called with the latest entries yet.
    const earlier = new Set([
      ...log.timings,
      ...(performance.getEntriesByType("resource") as PerformanceResourceTiming[]),
    ]);
    earlier.forEach(onTiming);
    for (const [name, decodedBodySize] of takeEarlierLoads())
      report(loadOf({ name, decodedBodySize, initiatorType: "navigation", startTime: 0, workerStart: 0 }));
    observeTimings(onTiming, { buffered: false });
    const onParsed = () => {
      // An iframe's document is among its parent's resources.
      if (!window.frameElement)
        for (const entry of performance.getEntriesByType("navigation"))
          onTiming(entry as PerformanceNavigationTiming);
    };
    if (document.readyState === "loading") addEventListener("DOMContentLoaded", onParsed, { once: true });
    else onParsed();
    const hasRoom = () => this.#queuedBytes < MAX_QUEUED_BYTES / 2;
    const tap = (request: TappedRequest, isLate = false) => {
      const { url, headers } = request;
      if (isMarked(url)) {
        if (navigator.vendor?.startsWith("Apple") && ownRequests.push(url) > MAX_OWN_REQUESTS)
          ownRequests.shift();
      } else if (isPersonal(headers)) report({ kind: "request", url, isPersonal: true });
      else if (!this.#tab || this.#tab.sizeOf(url) !== undefined)
        return tapRequest(request, { report, hasRoom }, isLate);
      return undefined;
    };
    for (const request of log.ranges.splice(0)) tap(request, true)?.catch(() => undefined);
    const before = watchers.size > 1 ? log.listener : undefined;
    log.listener = (request) => {
      const sent = before?.(request);
      return tap({ ...request, sent: sent ?? request.sent }) ?? sent;
    };
    watchPlayers(report);
  }

  report(load: Load): void {
    const bytes = load.kind === "range" ? load.bytes.byteLength : REPORT_BYTES;
    if (this.#queuedBytes > MAX_QUEUED_BYTES * (load.kind === "range" ? 0.75 : 1)) return;
    this.#queuedBytes += bytes;
    this.#queue.push(load);
    void this.#flush();
  }

  get #role(): Role | undefined {
    return this.roles.find(({ tab }) => tab) ?? lastOf(this.roles);
  }

  /** Undefined while no engine runs. */
  get #tab(): Role["tab"] {
    const tab = this.#role?.tab;
    return tab?.state === "running" ? tab : undefined;
  }

  async #flush(): Promise<void> {
    if (this.#isWaiting) return;
    this.#isWaiting = true;
    await this.#role?.running();
    this.#isWaiting = false;
    const tab = this.#tab;
    if (!tab) return;
    tab.report(this.#queue);
    this.#queue = [];
    this.#queuedBytes = 0;
  }
}
