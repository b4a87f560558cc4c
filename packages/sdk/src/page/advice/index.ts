// `rivulet-advice.js` finds out why a page with `Symptoms` saves nothing, and says so.

import { pageNotes } from "../../client/page-notes.ts";
import { type Advice, CAUSES } from "../../protocol/advice/causes.ts";
import { ownTabs, shortBuffer } from "../../protocol/advice/player-advice.ts";
import { adviceOfProblem } from "../../protocol/advice/problems.ts";
import { rankCauses } from "../../protocol/advice/rank.ts";
import { inspectFile, inspectPlayer } from "./inspection.ts";
import { Probes } from "./probes.ts";
import { LOOKS_FOR_PEERS, type Symptoms } from "./symptoms.ts";

export { VERSION as version } from "../../base/version.ts";

/** The others are no fault, or have a cause of their own. */
const REASONS_WITH_PEERS = /^(too-early|too-slow|not-on-peers)$/;

const PROBES = new WeakMap<Symptoms, Probes>();
const said = new Set<string>();

export async function advise(symptoms: Symptoms): Promise<Advice[]> {
  const notes = pageNotes();
  const probed = await probe(symptoms);
  const { peerBytes, uploadedBytes, originReasons: originBytes } = symptoms.rivulet.stats;
  if (peerBytes + uploadedBytes > 0) return [];
  const logged = [notes.advice, ...symptoms.problems.map(adviceOfProblem)];
  const found = [...logged, ...probed, ...inspect(symptoms)].filter((advice) => advice !== undefined);
  const [first] = rankCauses({ found, originBytes, content: notes.segment ? "video" : "files" });
  notes.cause = CAUSES.find((name) => name === first?.cause);
  for (const advice of logged) if (advice) said.add(advice.cause);
  if (!first || said.has(first.cause)) return found;
  const hasWaited = symptoms.looksWithPeers >= LOOKS_FOR_PEERS;
  if (notes.cause || (hasWaited && said.size === 0 && REASONS_WITH_PEERS.test(first.cause))) {
    said.add(first.cause);
    console.warn(`[rivulet] Nothing comes from peers (${first.cause}). ${first.why} ${first.fix}`.trim());
  }
  return found;
}

/** What takes a request to find out. */
function probe(symptoms: Symptoms): Promise<(Advice | undefined)[]> {
  const { rivulet, page, problems, hasFailure, looksWithPeers } = symptoms;
  const { tracker, originBytes, peer } = rivulet.stats;
  const probes = PROBES.get(symptoms) ?? new Probes(page.options);
  PROBES.set(symptoms, probes);
  const isRefused = problems.some(({ code }) => code === "signaling-refused");
  return Promise.all([
    hasFailure && originBytes === 0 ? probes.cors() : undefined,
    tracker === "down" && !isRefused ? probes.signaling() : undefined,
    looksWithPeers > 1 ? probes.service(peer, Math.min(looksWithPeers, LOOKS_FOR_PEERS)) : undefined,
  ]);
}

function inspect(symptoms: Symptoms): (Advice | undefined)[] {
  const { segment, advice } = pageNotes();
  if (!segment) return advice ? [] : [inspectPlayer(symptoms), inspectFile(symptoms)];
  const { page, looksWithPeers } = symptoms;
  const { live, dueInMs = 0, durationMs = 0 } = segment.playback ?? {};
  return [
    live && dueInMs < durationMs && looksWithPeers >= LOOKS_FOR_PEERS ? shortBuffer() : undefined,
    // All pages of a site meet in the swarm of its manifest, whatever they play.
    page.waiting?.presence.hasOwnTab && !page.options.manifest ? ownTabs() : undefined,
  ];
}
