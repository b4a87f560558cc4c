import { second } from "../../base/time.ts";
import { CAN_EXPECT, CAN_EXPECT_FILES, SEEDS_LIVE } from "../../protocol/capabilities.ts";
import type { ExpectingFrame } from "../../protocol/frames/expecting.ts";
import type { Deadline, Want } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { type EngineState, type OpenContent, send } from "../state.ts";

/* Which peers get a video's segments before us, and word of those that are on their way. */

/** For each copy of the stream that a viewer uploads beyond the first, its deadlines are this much earlier. */
const LEAD_PER_COPY_MS = 700;
const MAX_LEAD_MS = 1500;

/**
 * Live viewers share their deadlines, so if a segment is late they would all fall back together. Those that others
 * download from go first, and one origin request then serves them all.
 */
export function withRelayLead(
  { peers, now }: EngineState,
  { viewing, transfer }: OpenContent,
  want: Want,
): Want {
  const received = viewing?.received.rate(now);
  if (!received || !want.playing || !transfer.geometry.isBroadcast) return want;
  let sent = 0;
  for (const peer of peers.values()) sent += peer.sent.rate(now);
  const leadMs = Math.min(MAX_LEAD_MS, LEAD_PER_COPY_MS * Math.max(0, sent / received - 1));
  return { ...want, deadline: { ...want.deadline, firstByteMs: want.deadline.firstByteMs - leadMs } };
}

/** A peer that has any of a segment when the player requests it is ahead of us. */
export function onSegmentWanted(state: EngineState, open: OpenContent, want: Want): void {
  const { transfer } = open;
  const { firstByteMs, minBytesPerSecond } = want.deadline;
  open.firstSegmentAt ??= state.now;
  open.lateAt = state.now + firstByteMs + ((want.end - want.start) * second) / minBytesPerSecond;
  const { first, count } = transfer.geometry.piecesIn(want.resource, want.start, want.end);
  for (const peer of state.peers.values()) {
    const have = peer.remote(want.content)?.have;
    let hasAny = false;
    for (let piece = first; have && piece < first + count && !hasAny; piece++) hasAny = have.has(piece);
    if (hasAny) peer.sourceAt = state.now;
    // The seeder learns of the segment from the manifest service, perhaps a moment after us.
    const isSeeder =
      peer.capabilities & SEEDS_LIVE && open.meetingSwarms.some((one) => peer.meetingSwarms.has(one));
    // A peer whose player loaded the segment itself sent no `fetching`, and may still be announcing its pieces.
    const { isBroadcast, isPrivate } = transfer.geometry;
    if (isBroadcast && ((isSeeder && !peer.brokePromise) || (isPrivate && hasAny)))
      transfer.expected.heard(first, peer.id, state.now);
  }
  drawFetchers(state, open, { first, deadline: want.deadline });
  transfer.expected.hasNews = true;
}

/** A live audience that is too large for each viewer to know all others, and shares no site's link. */
export function isLiveCrowd(
  { options, siteGroup }: EngineState,
  { transfer }: OpenContent,
  members: number,
): boolean {
  return transfer.geometry.isBroadcast && members > options.maxConnections && siteGroup.name === undefined;
}

const RUSH_MS = 60 * second;

/**
 * A viewer's first minute in a large live audience, which may be joining in a rush. Early fallbacks would then fill the origin,
 * and make segments late for all.
 */
export function isRush(state: EngineState, open: OpenContent): boolean {
  const { firstSegmentAt = state.now, members = 0 } = open;
  return state.now < firstSegmentAt + RUSH_MS && isLiveCrowd(state, open, members);
}

/** One viewer in this many does not wait for word: a single copy would take too many hops to reach a large audience. */
const VIEWERS_PER_COPY = 64;
const MAX_WORD_WAIT_MS = 3 * second;

/**
 * A live viewer passes word of a segment on only once it wants it, so each who is earlier than its neighbours would fetch it:
 * a tenth of a large audience. There, they first wait for a random time that is short for only a few of them, as in
 * multicast feedback suppression (Nonnenmacher and Biersack 1999).
 */
function drawFetchers(
  state: EngineState,
  open: OpenContent,
  { first, deadline }: { first: number; deadline: Deadline },
): void {
  const { random, uploadAllowed, now } = state;
  const { transfer, members = 0 } = open;
  if (!isLiveCrowd(state, open, members)) return;
  const draw = uploadAllowed ? random.next() : 1;
  const { firstByteMs, peersFirstMs = firstByteMs, crowdMs = peersFirstMs } = deadline;
  const maxMs = Math.min(MAX_WORD_WAIT_MS, Math.max(0, crowdMs) / 2);
  transfer.expected.awaitWord(
    first,
    now + maxMs * (1 + Math.log(draw) / Math.log(Math.min(members, VIEWERS_PER_COPY))),
  );
}

/** A peer has a new piece. If we are after that segment too, the peer is a source, and the rest will follow. */
export function onSegmentPiece(
  state: EngineState,
  { transfer }: OpenContent,
  peer: Peer,
  piece: number,
): void {
  const { geometry, wants, expected } = transfer;
  if (!geometry.has(piece) || !wants.coversOrPrefetches(piece)) return;
  peer.sourceAt = state.now;
  peer.brokePromise = false;
  expected.heard(geometry.piecesOf(geometry.resourceOf(piece)).first, peer.id, state.now);
}

/** A shorter wait says nothing about the peers: their own origin request may not have been answered yet. */
const MIN_PROMISE_MS = second / 4;

/** A segment is requested from the origin. If it has waited and no peer has any of it, their promises came to nothing. */
export function onSegmentFallback(state: EngineState, open: OpenContent, resource: number): void {
  const { now, peers } = state;
  const { content, geometry, wants, availability, expected } = open.transfer;
  const { first } = geometry.piecesOf(resource);
  expected.fetching(first, now);
  if (isRush(state, open)) return;
  for (const { want, since, cursor } of wants.ofResource(resource)) {
    const head = geometry.piecesIn(resource, cursor, want.end).first;
    if (cursor > want.start || now < since + MIN_PROMISE_MS || availability.of(head) > 0) continue;
    for (const peer of peers.values())
      peer.brokePromise ||= expected.wasPromisedBy(first, peer.id) || peer.wants(content, head);
  }
}

function hasLateSegment({ transfer, lateAt }: OpenContent, now: number): boolean {
  return transfer.wants.playing && lateAt !== undefined && now >= lateAt;
}

/** True while uploads have to wait: they delay the requests and acknowledgements of a segment that is late. */
export function isPlaybackAtRisk({ contents, slowLink, now }: EngineState): boolean {
  return slowLink.isBackedUp && [...contents.values()].some((open) => hasLateSegment(open, now));
}

/** If the first segment takes longer, the origin may be at fault, and peers are needed. */
const STARTUP_MS = 2.5 * second;

/**
 * Until when new connections wait for the origin's first segment, if they do: on a slow link the opening frames of a
 * dozen peers would delay it by a third. Only a large audience has that many, and others to dial after a refusal.
 */
export function startupEndsAt({ contents, siteGroup, options, now }: EngineState): number | undefined {
  if (siteGroup.name !== undefined) return undefined;
  for (const open of contents.values()) {
    const { origin, members = 0, firstSegmentAt = now } = open;
    const endsAt = firstSegmentAt + STARTUP_MS;
    if (now < endsAt && origin && members > options.maxConnections && hasLateSegment(open, now))
      return endsAt;
  }
  return undefined;
}

export function onExpecting(state: EngineState, peer: Peer, { handle, piece }: ExpectingFrame): void {
  const open = state.contents.get(peer.byHandle(handle).content);
  if (!peer.brokePromise) open?.transfer.expected.heard(piece, peer.id, state.now);
}

/** Tells the neighbours, once, of each segment that is on its way to us. */
export function sendExpectations(state: EngineState, { transfer }: OpenContent): void {
  const { content, expected, wants } = transfer;
  if (!expected.hasNews || !state.uploadAllowed) return;
  for (const [piece, informed] of expected.news((first) => wants.coversOrPrefetches(first), state.now))
    for (const peer of state.peers.values()) {
      const handle = peer.handle(content);
      const capability = peer.isBridged(content) ? CAN_EXPECT_FILES : CAN_EXPECT;
      if (handle === undefined || !(peer.capabilities & capability) || informed.has(peer.id)) continue;
      if (!peer.remote(content)?.have.has(piece))
        send(state, peer.id, { type: "expecting", handle, request: 0, piece });
    }
}
