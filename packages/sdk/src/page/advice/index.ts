// `rivulet-advice.js` finds out why a page with `Symptoms` saves nothing, and says so.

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
import { isSharing, LOOKS_FOR_PEERS, type Symptoms } from "./trigger.ts";

export { VERSION as version } from "../../base/version.ts";

/** The others are no fault, or have a cause of their own. */
const REASONS_WITH_PEERS = /^(too-early|too-slow|not-on-peers)$/;

const PROBES = new WeakMap<Symptoms, Probes>();

export async function advise(symptoms: Symptoms): Promise<Advice[]> {
  if (hasOtherLoader(symptoms.page)) return [];
  // The engine that had those peers is starting again, as after the browser has frozen the tab.
  if (symptoms.looksWithPeers > 0 && symptoms.rivulet.stats.peer === "") return [];
  const notes = pageNotes();
  const own = (await Promise.all([probe(symptoms), inspect(symptoms)])).flat();
  const { rivulet, page, looksWithPeers } = symptoms;
  const { stats } = rivulet;
  const { peerBytes, uploadedBytes, peers, originReasons: originBytes } = stats;
  if (isSharing(stats)) return [];
  const problems = symptoms.problems.filter(({ code }) => code !== "peers-unreachable" || peers.length === 0);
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
function probe(symptoms: Symptoms): Promise<(Advice | undefined)[]> {
  const { rivulet, page, problems, hasFailure, looksWithPeers } = symptoms;
  const { originBytes, peer } = rivulet.stats;
  const probes = PROBES.get(symptoms) ?? new Probes(page.options);
  PROBES.set(symptoms, probes);
  const isRefused = problems.some(({ code }) => code === "signaling-refused");
  return Promise.all([
    hasFailure && originBytes === 0 ? probes.cors() : undefined,
    symptoms.isOffline && !isRefused
      ? probes.signaling().then((advice) => (symptoms.isOffline ? advice : undefined))
      : undefined,
    looksWithPeers > 1 ? probes.service(peer, Math.min(looksWithPeers, LOOKS_FOR_PEERS)) : undefined,
  ]);
}

async function inspect(symptoms: Symptoms): Promise<(Advice | undefined)[]> {
  const { segment, advice, suspected } = pageNotes();
  if (!segment)
    return advice ? [] : [inspectPlayer(symptoms), await inspectFile(symptoms), inspectRequest(symptoms)];
  const { page, looksWithPeers } = symptoms;
  return [
    looksWithPeers >= LOOKS_FOR_PEERS ? (suspected ?? inspectBuffer(segment.playback)) : undefined,
    // All pages of a site meet in the swarm of its manifest, whatever they play.
    page.waiting?.presence.hasOwnTab && !page.options.manifest ? ownTabs() : undefined,
  ];
}
