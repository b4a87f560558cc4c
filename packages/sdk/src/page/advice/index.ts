// `rivulet-advice.js` finds out why a page saves nothing, and says so.

import { fixedWaitMs } from "../../client/deadlines.ts";
import { pageNotes } from "../../client/page-notes.ts";
import { hasSaid, say } from "../../platform/console.ts";
import { hasOtherLoader } from "../../platform/other-release.ts";
import { type Advice, CAUSES } from "../../protocol/advice/causes.ts";
import { ownTabs } from "../../protocol/advice/player-advice.ts";
import { adviceOfProblem } from "../../protocol/advice/problems.ts";
import { rankCauses } from "../../protocol/advice/rank.ts";
import { inspectBuffer, inspectFile, inspectPlayer, inspectRequest } from "./inspection.ts";
import { Probes } from "./probes.ts";
import { type AdviceTrigger, isSharing, LOOKS_FOR_PEERS } from "./trigger.ts";

export { VERSION as version } from "../../base/version.ts";

/** The others are no fault, or have a cause of their own. */
const REASONS_WITH_PEERS = /^(too-early|too-slow|not-on-peers)$/;

const LOW_BANDWIDTH =
  "This viewer loads from the origin (low-bandwidth): its connection has no bandwidth to spare beyond the video that it plays. " +
  "That is not an error; see docs/video.md#slow-connections.";

const PROBES = new WeakMap<AdviceTrigger, Probes>();

export async function advise(trigger: AdviceTrigger): Promise<Advice[]> {
  if (hasOtherLoader(trigger.page)) return [];
  // The engine that had those peers is starting again, as after the browser has frozen the tab.
  if (trigger.looksWithPeers > 0 && trigger.rivulet.stats.peer === "") return [];
  const notes = pageNotes();
  const { rivulet, page } = trigger;
  const isSlow = rivulet.stats.originReasons["low-bandwidth"] > 0;
  // Its peers are idle by design.
  const looksWithPeers = isSlow ? 0 : trigger.looksWithPeers;
  const own = (await Promise.all([probe(trigger, looksWithPeers), inspect(trigger, looksWithPeers)])).flat();
  const { stats } = rivulet;
  const { peerBytes, uploadedBytes, peers, originReasons: originBytes } = stats;
  if (isSharing(stats)) return [];
  if (isSlow) say("low-bandwidth", LOW_BANDWIDTH, "info");
  const problems = trigger.problems.filter(({ code }) => code !== "peers-unreachable" || peers.length === 0);
  const logged = [notes.advice, ...problems.map(adviceOfProblem)].filter((advice) => advice !== undefined);
  const missed = page.tabPage?.adviceOnFiles?.();
  const found = [...logged, ...own, missed].filter((advice) => advice !== undefined);
  const files = fixedWaitMs(page.options) === undefined ? "files" : "patientFiles";
  const [first] = rankCauses({ found, originBytes, content: notes.segment ? "video" : files });
  // A visitor's tabs are nothing for the owner to fix.
  notes.cause = CAUSES.find((name) => name === first?.cause && name !== "own-tabs");
  // The manifest service's error may have had the same fix.
  if (!first || logged.some((one) => one === first || (first.fix && one.fix.endsWith(first.fix))))
    return found;
  // A lone visitor has missed nothing.
  if (first === missed && looksWithPeers === 0) return found;
  const isIdle = looksWithPeers >= LOOKS_FOR_PEERS && peerBytes + uploadedBytes === 0;
  const { cause, why, fix } = first;
  const text = `${peerBytes > 0 ? "Little" : "Nothing"} comes from peers (${cause}). ${why} ${fix}`;
  if (found.length > 0) say(cause, text);
  else if (isIdle && !CAUSES.some(hasSaid) && REASONS_WITH_PEERS.test(cause))
    say("idle-peers", text + (page.tabPage?.largestFile?.() ?? ""));
  return found;
}

/** What takes a request to find out. */
function probe(trigger: AdviceTrigger, looksWithPeers: number): Promise<(Advice | undefined)[]> {
  const { rivulet, page, problems, hasFailure } = trigger;
  const { originBytes, peer } = rivulet.stats;
  const probes = PROBES.get(trigger) ?? new Probes(page.options);
  PROBES.set(trigger, probes);
  const isRefused = problems.some(({ code }) => code === "signaling-refused");
  return Promise.all([
    hasFailure && originBytes === 0 ? probes.cors() : undefined,
    trigger.isOffline && !isRefused
      ? probes.signaling().then((advice) => (trigger.isOffline ? advice : undefined))
      : undefined,
    looksWithPeers > 1 ? probes.service(peer, Math.min(looksWithPeers, LOOKS_FOR_PEERS)) : undefined,
  ]);
}

async function inspect(trigger: AdviceTrigger, looksWithPeers: number): Promise<(Advice | undefined)[]> {
  const { segment, advice, suspected } = pageNotes();
  if (!segment)
    return advice ? [] : [inspectPlayer(trigger), await inspectFile(trigger), inspectRequest(trigger)];
  const { page } = trigger;
  return [
    looksWithPeers >= LOOKS_FOR_PEERS ? (suspected ?? inspectBuffer(segment.playback)) : undefined,
    // All pages of a site meet in the swarm of its manifest, whatever they play.
    page.waiting?.presence.hasOwnTab && !page.options.manifest ? ownTabs() : undefined,
  ];
}
