import type { ContentId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { RejectReason } from "../../protocol/frames/reject.ts";
import type { RequestFrame } from "../../protocol/frames/request.ts";
import type { Input } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import type { Availability, UploadRequest } from "../peers/upload-queue.ts";
import { type EngineState, newId, report, send } from "../state.ts";
import { strike } from "./connections.ts";
import { onLost } from "./downloads.ts";

/*
 * Uploads: a request waits in its peer's queue, is read from the store when its turn comes, and is sent. Which peers
 * may request anything is decided by choking them, at the end of this file.
 */

export function onRequest(state: EngineState, peer: Peer, frame: RequestFrame): void {
  const { content } = peer.byHandle(frame.handle);
  state.requestedAt = state.now;
  const open = state.contents.get(content);
  open?.suggestions.picker?.taken(peer.id, frame.piece, state.now);
  const request: UploadRequest = { content, at: state.now, ...frame };
  if (!open) return reject(state, peer, request, "not-had");
  const { geometry, pieces } = open.transfer;
  // An honest peer may request pieces of a live content that we have forgotten, or do not know yet.
  if (geometry.live && !geometry.has(frame.piece)) return reject(state, peer, request, "not-had");
  if (!geometry.has(frame.piece) || frame.offset + frame.length > geometry.length(frame.piece)) {
    reject(state, peer, request, "not-had");
    return strike(state, peer, "requests past a piece's end");
  }
  if (peer.choking) return reject(state, peer, request, "choked");
  if (!pieces.have.has(frame.piece)) return reject(state, peer, request, "not-had");
  if (peer.uploads.waiting === 0) peer.lastReadAt = state.now;
  if (!peer.uploads.push(request)) return reject(state, peer, request, "busy");
  state.waiting.add(peer);
}

function reject(state: EngineState, peer: Peer, request: UploadRequest, reason: RejectReason): void {
  const handle = peer.handle(request.content) ?? 0;
  send(state, peer.id, { type: "reject", handle, request: request.request, reason });
}

/** Timers go off at whole multiples of this. */
const TIMER_MS = 1;

/** Reads the next requests from the store as far as the bucket has tokens. Returns when it has more. */
export function serveUploads(state: EngineState): number {
  const { now, options, waiting, bucket, uplink } = state;
  if (waiting.size === 0) return Number.POSITIVE_INFINITY;
  if (now < state.serveAt) return state.serveAt;
  if (state.serveAt > 0) uplink.late(now - state.serveAt);
  state.serveAt = 0;
  const availability: Availability = (content, piece) =>
    state.contents.get(content)?.transfer.availability.of(piece) ?? 0;
  if (options.shedAfterMs < Number.POSITIVE_INFINITY) shedOldRequests(state);
  while (state.reads.size < options.maxReads) {
    const peer = state.scheduler.next(waiting, availability, now);
    if (!peer) break;
    const { freeRider, uploads } = peer;
    const bytes = uploads.front?.length ?? 0;
    if (bytes > state.uploadLeftBytes) {
      state.uploadLeftBytes = 0;
      allowUploads(state, false);
      // This chokes all peers, in a step of its own.
      return now;
    }
    const yieldsUntil = peer.aloof && !freeRider ? aloofWaitsUntil(state, peer) : 0;
    if (yieldsUntil > now) return yieldsUntil;
    const waitMs = freeRider ? freeRiderWaitMs(state) : bucket.waitMs(bytes, now);
    // Timers cannot wait for less, and a bucket that is full meanwhile loses tokens. The next upload pays for it.
    if (waitMs >= TIMER_MS) {
      if (!freeRider && uplink.allowance < options.uploadBytesPerSecond) uplink.limited();
      const at = Math.floor(now + waitMs);
      // A contributor that requests something while a free rider waits does not have to wait as long.
      if (!freeRider) state.serveAt = at;
      return at;
    }
    const next = uploads.next();
    if (!next) break;
    peer.lastReadAt = now;
    bucket.take(next.length, now);
    state.uploadLeftBytes -= next.length;
    const read = newId(state);
    state.reads.set(read, { peer: peer.id, request: next.request });
    const { content, piece, offset, length } = next;
    state.effects.push({ type: "read", read, content, piece, offset, length });
  }
  state.suggestSoon = true;
  for (const peer of waiting) if (peer.uploads.waiting === 0) waiting.delete(peer);
  return Number.POSITIVE_INFINITY;
}

/** Rejects requests that have waited too long behind rarer pieces: other peers have theirs by now, and may be idle. */
function shedOldRequests(state: EngineState): void {
  let waiting = 0;
  for (const peer of state.waiting) waiting += peer.uploads.waiting;
  if (waiting <= 2) return;
  const before = state.now - state.options.shedAfterMs;
  // What we suggest, nobody else has.
  const isElsewhere = (content: ContentId) => !state.contents.get(content)?.suggestions.picker;
  for (const peer of state.waiting)
    for (const request of peer.uploads.shed(before, isElsewhere)) reject(state, peer, request, "busy");
}

/**
 * Contributors keep few requests waiting, so an empty queue does not show that they are done. An aloof peer waits until
 * none was served for a turn, or until its own turn has come.
 */
function aloofWaitsUntil({ peers, options }: EngineState, aloof: Peer): number {
  let servedAt = Number.NEGATIVE_INFINITY;
  for (const peer of peers.values())
    if (!peer.aloof && !peer.freeRider && peer.sent.total > 0) servedAt = Math.max(servedAt, peer.lastReadAt);
  return Math.min(servedAt, aloof.lastReadAt) + options.uploadTurnMs;
}

/** A contributor that was served less than this ago will soon request more, ms. */
const CONTRIBUTOR_PAUSE_MS = 1.5 * second;

/**
 * A free rider waits until the bucket is full and no contributor was served for a while, so that its chunk is not on
 * the uplink when a contributor requests the next one. On a fast uplink it would be gone by then.
 */
function freeRiderWaitMs({ bucket, peers, uplink, now }: EngineState): number {
  if (uplink.allowance === Number.POSITIVE_INFINITY) return bucket.waitMs(Number.POSITIVE_INFINITY, now);
  let servedAt = Number.NEGATIVE_INFINITY;
  for (const { freeRider, lastReadAt } of peers.values())
    if (!freeRider) servedAt = Math.max(servedAt, lastReadAt);
  return Math.max(bucket.waitMs(Number.POSITIVE_INFINITY, now), servedAt + CONTRIBUTOR_PAUSE_MS - now);
}

/** The store has read what a peer requested; without `data`, it no longer has the piece. */
export function onRead(
  state: EngineState,
  { read, data, queuedBytes }: Extract<Input, { type: "read" }>,
): void {
  adjustUploadRate(state, queuedBytes);
  const pending = state.reads.get(read);
  if (!pending) return;
  state.reads.delete(read);
  const peer = state.peers.get(pending.peer);
  const request = peer?.uploads.finishRead(pending.request);
  if (!peer || !request) return;
  const { content, piece, offset } = request;
  const handle = peer.handle(content);
  if (data === undefined) {
    onLost(state, content, piece);
    reject(state, peer, request, "not-had");
  } else if (handle !== undefined) {
    const bytes = data.byteLength;
    send(state, peer.id, { type: "chunk", handle, request: request.request, piece, offset, data });
    peer.sent.add(bytes, state.now);
    const isOnly = hearsAllHaves(state, content) && state.relayed.sent(content, piece, peer.id);
    // Nobody can pass on what no other peer wants, such as an earlier viewer's part of a video.
    if (isOnly && [...state.peers.values()].some((other) => other !== peer && other.wants(content, piece)))
      peer.exclusiveBytes += bytes;
    state.uplink.sent(bytes);
    report(state, { type: "uploaded", peer: peer.id, bytes });
  }
}

/** Peers do not tell us of pieces that we have, unless we have all. Without that nobody is seen to pass a piece on. */
function hearsAllHaves({ contents, options }: EngineState, content: ContentId): boolean {
  return options.sendHavesToHolders || (contents.get(content)?.transfer.complete ?? false);
}

/** A peer's channel is full, or has room again. */
export function onChannelChanged(
  state: EngineState,
  input: Extract<Input, { type: "congested" | "writable" }>,
): void {
  adjustUploadRate(state, input.queuedBytes);
  const peer = state.peers.get(input.peer);
  if (peer) peer.congested = input.type === "congested";
}

/** Lets the pace of uploads follow the queue of all channels together, if that is known. */
function adjustUploadRate(state: EngineState, queuedBytes: number | undefined): void {
  const { now, bucket, uplink } = state;
  const { uploadBytesPerSecond } = state.options;
  if (queuedBytes === undefined) return bucket.limit(uploadBytesPerSecond, now);
  const excess = uplink.queued(queuedBytes, now);
  bucket.limit(Math.min(uploadBytesPerSecond, uplink.allowance), now);
  if (excess > 0) bucket.take(excess, now);
  state.serveAt = 0;
}

/** Uploads were allowed or forbidden. Peers are sent which pieces they may request, or are choked. */
export function allowUploads(state: EngineState, isAllowed: boolean): void {
  const allowed = isAllowed && state.uploadLeftBytes > 0;
  if (allowed && !state.uploadAllowed) {
    for (const open of state.contents.values()) open.newPieces = [...open.transfer.pieces.have];
  }
  state.uploadAllowed = allowed;
  state.rechoke = true;
}

/** How often free riders are identified, and upload slots that nobody uses are given to others, ms. */
const FILL_EVERY_MS = 2 * second;

/** Chooses which peers are served, when that is due. Returns when to choose again. */
export function rechoke(state: EngineState): number {
  const { now, options } = state;
  const isRound = now >= state.chokeAt;
  const isFill = isRound || now >= state.fillAt;
  if (isRound) state.chokeAt = now + options.chokeEveryMs;
  if (isFill) {
    identifyFreeRiders(state);
    state.fillAt = now + FILL_EVERY_MS;
  }
  if (isFill || state.rechoke) {
    state.rechoke = false;
    giveOutSlots(state, isRound);
  }
  // While any request waits, free riders have to be known, even if there are slots for all.
  const again = state.waiting.size > 0 || state.peers.size > options.uploadSlots;
  return again ? Math.min(state.chokeAt, state.fillAt) : Number.POSITIVE_INFINITY;
}

/** In a round all slots are given out anew. Between rounds only free ones and those of aloof peers are. */
function giveOutSlots(state: EngineState, isRound: boolean): void {
  const { now, options } = state;
  const interestedPeers = [...state.peers.values()].filter((peer) => peer.interestedIn(state.contents));
  const interested = interestedPeers.map((peer) => ({
    peer: peer.id,
    givesBytesPerSecond: peer.pipeline.meter.rate(now),
    takesBytesPerSecond: peer.sent.rate(now),
    connectedAt: peer.connectedAt,
    served: !peer.choking,
    newcomer: peer.sent.total < options.newcomerBytes,
    freeRider: peer.freeRider,
    aloof: peer.aloof,
  }));
  // A served peer that has all that we have requests nothing. It must not keep a slot from peers that would.
  const idle = interestedPeers.filter((peer) => isIdle(peer, now)).length;
  const slots = state.uploadAllowed ? options.uploadSlots + idle : 0;
  const kept = isRound ? [] : interested.filter(({ served, aloof }) => served && !aloof).slice(0, slots);
  const others = interested.filter((one) => !kept.includes(one));
  const chosen = new Set(state.choker.choose(others, slots - kept.length, now));
  for (const { peer } of kept) chosen.add(peer);
  let spare = slots - chosen.size;
  for (const peer of state.peers.values()) {
    // A player requests a segment every few seconds. If it were choked in between, it would ask the origin first.
    const isBetweenSegments = !peer.choking && !peer.freeRider && !peer.interestedIn(state.contents);
    const stays = isBetweenSegments && spare-- > 0;
    setChoking(state, peer, !stays && !chosen.has(peer.id));
  }
}

/** True when the peer has been served for a while, took nothing lately, and has no request waiting. */
function isIdle({ choking, servedSince, sent, uploads }: Peer, now: number): boolean {
  if (choking || servedSince === undefined || now < servedSince + FILL_EVERY_MS) return false;
  return uploads.waiting + uploads.reading === 0 && sent.rate(now) === 0;
}

function setChoking(state: EngineState, peer: Peer, choking: boolean): void {
  if (peer.choking === choking) return;
  peer.choking = choking;
  state.suggestSoon = true;
  send(state, peer.id, { type: choking ? "choke" : "unchoke", handle: 0, request: 0 });
  if (choking) {
    state.waiting.delete(peer);
    for (const request of peer.uploads.drain()) reject(state, peer, request, "choked");
  } else peer.servedSince ??= state.now;
}

function identifyFreeRiders(state: EngineState): void {
  const seeding = [...state.contents.values()].every(({ transfer }) => transfer.complete);
  for (const peer of state.peers.values()) {
    const { pipeline, servedSince, sent } = peer;
    // Once we need nothing, what the peer did when we last needed something still counts.
    if (!seeding) peer.withholds = (peer.choked || pipeline.snubbed) && hasWhatWeNeed(state, peer);
    // A single peer takes nobody's turn, and has nobody to pass pieces on to.
    peer.freeRider =
      state.peers.size > 1 &&
      state.freeRiders.isFreeRider({
        givenBytes: sent.total,
        receivedBytes: pipeline.meter.total,
        servedForMs: servedSince === undefined ? 0 : state.now - servedSince,
        withholds: peer.withholds,
        seeding,
        exclusiveBytes: peer.exclusiveBytes,
        forwardedBytes: peer.forwardedBytes,
      });
  }
}

function hasWhatWeNeed(state: EngineState, peer: Peer): boolean {
  for (const [content, { transfer }] of state.contents) {
    const theirs = peer.remote(content)?.have;
    if (!theirs || transfer.complete) continue;
    const { pieces, wants } = transfer;
    // A viewer needs neither other renditions nor what it has already seen.
    const isNeeded = (piece: number) => !pieces.have.has(piece) && (!wants.playing || wants.covers(piece));
    for (const piece of theirs) if (isNeeded(piece)) return true;
  }
  return false;
}
