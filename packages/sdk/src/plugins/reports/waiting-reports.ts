import { readerFor } from "../../client/quality/page-quality.ts";
import { QualityLog } from "../../client/quality/quality-log.ts";
import type { StartWaiting, WaitingPresence } from "../../client/waiting-plugin.ts";
import { IDLE_PLUGIN } from "../../client/waiting-plugin.ts";
import { type Timing, wireBytesOf } from "../../platform/loads.ts";
import { isMarked } from "../../platform/origin/mark.ts";
import { hasOtherLoader } from "../../platform/other-release.ts";
import { isPageEnding } from "../../platform/page-lifecycle.ts";
import type { FallbackReason } from "../../protocol/signaling/report.ts";
import { shortTitle } from "../../segments/reported-title.ts";
import { addEarlierLoads } from "./earlier-loads.ts";
import { Reporter } from "./reporter.ts";

export { VERSION as version } from "../../base/version.ts";
export { readerFor };

/** Measures and reports a visit that has no engine: offload and the control group's comparison need those too. */
export const start: StartWaiting = (visit, { presence, swarms }) => {
  if (hasOtherLoader(visit)) return IDLE_PLUGIN;
  const { account, requests } = visit;
  const reader = readerFor(visit, () => undefined);
  const quality = new QualityLog(reader?.take);
  let reporter: Reporter | undefined;
  let state = "connecting";
  let nextTiming = 0;

  // What arrives once there is a peer is left to the engine, which knows better why it came from the origin.
  const count = () => {
    if (presence.isPending || visit.isWanted) return;
    const reason = visit.options.peers === false ? "visitor-policy" : reasonOf(presence);
    // Without a swarm, the manifest has not loaded yet.
    for (const timing of requests && presence.swarms.size > 0 ? requests.timings.slice(nextTiming) : []) {
      const { name: url, decodedBodySize: decodedBytes = 0 } = timing;
      const wireBytes = wireBytesOf(timing);
      nextTiming++;
      if (wireBytes === 0 || isMarked(url) || requests?.counted.has(timing) || !swarms.lists(url)) continue;
      account.addOrigin(reason, wireBytes, decodedBytes);
      requests?.counted.add(timing);
    }
    for (const segment of visit.held.latest) {
      if (segment.details.isCounted) continue;
      segment.details = { ...segment.details, isCounted: true };
      account.addOrigin(swarms.isUnlisted && reason === "alone" ? "not-listed" : reason, segment.sizeBytes);
      if (!swarms.lists(segment.url)) account.add("unlistedBytes", segment.sizeBytes);
    }
  };
  const policy = {
    get group() {
      return presence.group;
    },
    onChange: (listener: () => void) => presence.on("change", listener),
  };
  const onChange = () => {
    const everyMs = presence.welcome?.reportMs;
    const isNew = !reporter;
    const { title } = swarms;
    const { emitter } = visit.page;
    count();
    if (state !== presence.state) emitter.emit("tracker", { state: presence.state });
    state = presence.state;
    emitter.emit("stats", visit.stats);
    if (!everyMs) return;
    reporter ??= new Reporter({ now: () => performance.now(), account, policy, quality });
    if (title) reporter.played(title, () => shortTitle(title));
    if (!isNew) return;
    reporter.start(count);
    const { cause } = presence;
    reporter.welcomed({
      everyMs,
      isOpen: true,
      send: (report) => presence.send({ ...report, ...(cause && { cause }) }),
    });
  };
  const onClosing = () => {
    count();
    if (requests && isPageEnding() && presence.seeds && visit.options.store !== "memory") {
      const loaded: readonly Pick<Timing, "name" | "decodedBodySize">[] = [
        ...performance.getEntriesByType("navigation"),
        ...requests.counted,
      ];
      addEarlierLoads(
        loaded.map(({ name, decodedBodySize = 0 }) => [name, decodedBodySize]),
        requests.personal,
      );
    }
    reporter?.close();
    reporter = undefined;
  };
  const stops = [
    presence.on("change", onChange),
    presence.on("closing", onClosing),
    onClosing,
    reader?.close,
  ];
  visit.onHeld = onChange;
  queueMicrotask(onChange);
  return {
    stats() {
      count();
      return { quality: quality.stats, tracker: presence.state, group: presence.group };
    },
    close() {
      for (const stop of stops) stop?.();
    },
  };
};

function reasonOf({
  state,
  group,
  cause,
  policy,
  swarms,
  headroom,
  isSlowTv,
}: WaitingPresence): FallbackReason {
  const byPolicy = policy.bySiteGroup ? "site-group" : "site-policy";
  const audience = Math.max(...swarms.values());
  if (state === "off" || cause || isSlowTv) return "visitor-policy";
  if (group === "control") return "control-group";
  if (group === "off") return byPolicy;
  if (state === "down") return "no-signaling";
  if (headroom.isLow) return "low-bandwidth";
  if (audience < 2) return "alone";
  if (audience < policy.minViewers || !policy.uploads) return byPolicy;
  return group === "dry-run" ? group : "alone";
}
