import type { ContentId, PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Resource } from "../../content/manifest.ts";
import { UPLOADS_OFF } from "../../protocol/frames/header-only.ts";
import type { RejectReason } from "../../protocol/frames/reject.ts";
import type { RequestFrame } from "../../protocol/frames/request.ts";
import type { Input } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { type UploadRequest, yields } from "../peers/upload-queue.ts";
import { admits, type EngineState, newId, paceUploads, report, send } from "../state.ts";
import { strike } from "./connections.ts";
import { onLost } from "./downloads.ts";
import { mayUpload } from "./file-checks.ts";
import { bridgeOf } from "./sharing.ts";
import { probeIfDue } from "./uplink-probes.ts";
import { charge, exceedsLimits, stopAtLimits } from "./upload-limits.ts";

/*
 * Uploads: a request waits in its peer's queue, is read from the store in its turn, and is sent. Choking, at the end of
 * this file, decides which peers may request anything.
 */

export function onRequest(state: EngineState, peer: Peer, frame: RequestFrame): void {
  const { content } = peer.byHandle(frame.handle);
  state.requestedAt = state.now;
  const open = admits(state, peer.id, content) ? state.contents.get(content) : undefined;
  open?.suggestions.picker?.taken(peer.id, frame.piece, state.now);
  const request: UploadRequest = { content, at: state.now, ...frame };
  if (!open) return reject(state, peer, request, "not-had");
  const { geometry } = open.transfer;
  // An honest peer may request pieces that we have evicted, or do not know yet.
  if (geometry.isGrowing && !geometry.has(frame.piece)) return reject(state, peer, request, "not-had");
  if (!geometry.has(frame.piece) || frame.offset + frame.length > geometry.length(frame.piece)) {
    reject(state, peer, request, "not-had");
    return strike(state, peer, "requested bytes past the end of a piece");
  }
  if (peer.choking) return reject(state, peer, request, "choked");
  enqueue(state, peer, request);
}

function enqueue(state: EngineState, peer: Peer, request: UploadRequest): void {
  const { content, piece } = request;
  const open = state.contents.get(content);
  const isAllowed = open?.transfer.pieces.have.has(piece) ? mayUpload(state, open, piece) : false;
  if (isAllowed === false) return reject(state, peer, request, "not-had");
  if (peer.uploads.waiting === 0) peer.lastReadAt = state.now;
  const isTaken = isAllowed ? peer.uploads.push(request) : peer.uploads.hold(request);
  if (!isTaken) reject(state, peer, request, "busy");
  else if (isAllowed) state.waiting.add(peer);
}

/** A file's check has ended, so held requests may be served or rejected. */
export function resumeRequests(state: EngineState): void {
  for (const peer of state.peers.values())
    for (const request of peer.uploads.release()) enqueue(state, peer, request);
}

/** A request for a piece of the peer's file list. */
export function onFileRequest(state: EngineState, peer: Peer, frame: RequestFrame): void {
  const bridge = bridgeOf(peer);
  const translated = bridge.theirs.request(frame);
  if (translated) return onRequest(state, peer, translated);
  send(state, peer.id, { type: "reject", handle: 0, request: frame.request, reason: "not-had" });
  // A prefetch is not preceded by an `interested` that names the file.
  if (bridge.withdrawEvicted([frame.piece])) state.replan = true;
}

function reject(state: EngineState, peer: Peer, request: UploadRequest, reason: RejectReason): void {
  const handle = peer.handle(request.content) ?? 0;
  send(state, peer.id, { type: "reject", handle, request: request.request, reason });
}

/** Timer resolution. */
const TIMER_MS = 1;

/** Reads the next requests from the store while the token bucket allows. Returns when it allows more. */
export function serveUploads(state: EngineState): number {
  const { now, options, waiting, bucket, uplink } = state;
  if (waiting.size === 0) return Number.POSITIVE_INFINITY;
  if (now < state.serveAt) return state.serveAt;
  state.serveAt = 0;
  if (options.shedAfterMs < Number.POSITIVE_INFINITY) shedOldRequests(state);
  while (state.reads.size < options.maxReads) {
    const peer = state.scheduler.next(waiting, now);
    if (!peer) break;
    const { freeRider, uploads } = peer;
    const bytes = uploads.front?.length ?? 0;
    if (exceedsLimits(state, bytes)) {
      // A choke would discard the reads in progress, and compression may still save enough. Their results cause further steps.
      if (state.reads.size > 0) break;
      stopAtLimits(state, bytes);
      // This chokes all peers, in a step of its own.
      return now;
    }
    // Viewers need their bit rate and no more, so they leave capacity to those that cannot upload.
    const isVideo = peer.isGuest || (!!uploads.front && !!state.contents.get(uploads.front.content)?.playing);
    const yieldsUntil = yields(peer) && !freeRider && !isVideo ? yieldingWaitsUntil(state, peer) : 0;
    if (yieldsUntil > now) return yieldsUntil;
    const waitMs = freeRider ? freeRiderWaitMs(state) : bucket.waitMs(bytes, now);
    // Timers cannot wait for less, and a full bucket would lose tokens meanwhile. The next upload pays off the debt.
    if (waitMs >= TIMER_MS) {
      if (!freeRider && uplink.allowance < state.uploadBytesPerSecond) uplink.limited(now + waitMs);
      const at = Math.floor(now + waitMs);
      // A contributor's request must not inherit a free rider's longer wait.
      if (!freeRider) state.serveAt = at;
      return at;
    }
    const next = uploads.next();
    if (!next) break;
    peer.lastReadAt = now;
    bucket.take(next.length, now);
    charge(state, next.length);
    const read = newId(state);
    const compressed = peer.usesGzip ? fileToCompress(state, next) : undefined;
    state.reads.set(read, { peer: peer.id, request: next.request, length: next.length, compressed });
    const { content, piece, offset, length } = next;
    state.effects.push({
      type: "read",
      read,
      content,
      piece,
      offset,
      length,
      ...(compressed && { compress: true }),
    });
  }
  state.suggestSoon = true;
  for (const peer of waiting) if (peer.uploads.waiting === 0) waiting.delete(peer);
  return Number.POSITIVE_INFINITY;
}

/** The file of a requested chunk, if the chunk is worth compressing. */
function fileToCompress(state: EngineState, { content, piece, length }: UploadRequest): Resource | undefined {
  const geometry = state.contents.get(content)?.transfer.geometry;
  const file = geometry?.has(piece) ? geometry.resource(geometry.resourceOf(piece)) : undefined;
  // A segment from a mapped folder has no media type.
  if (geometry?.isPrivate && !file?.mediaType) return undefined;
  return file && state.compressibility.shouldTry(file, length) ? file : undefined;
}

/** Load shedding: rejects requests that have waited too long behind rarer pieces. Idle peers may have them by now. */
function shedOldRequests(state: EngineState): void {
  let waiting = 0;
  for (const peer of state.waiting) waiting += peer.uploads.waiting;
  if (waiting <= 2) return;
  const before = state.now - state.options.shedAfterMs;
  // Nobody else has the pieces that we suggest.
  const isElsewhere = (content: ContentId) => !state.contents.get(content)?.suggestions.picker;
  for (const peer of state.waiting)
    for (const request of peer.uploads.shed(before, isElsewhere)) reject(state, peer, request, "busy");
}

/**
 * Contributors keep few requests queued, so an empty queue does not mean that they are done. A yielding peer
 * waits until none was served for `uploadTurnMs`, or until it has waited that long itself.
 */
function yieldingWaitsUntil({ peers, options }: EngineState, yielding: Peer): number {
  let servedAt = Number.NEGATIVE_INFINITY;
  for (const peer of peers.values())
    if (!yields(peer) && !peer.freeRider && peer.sent.total > 0)
      servedAt = Math.max(servedAt, peer.lastReadAt);
  return Math.min(servedAt, yielding.lastReadAt) + options.uploadTurnMs;
}

/** A contributor that was served within this time will soon request more. */
const CONTRIBUTOR_PAUSE_MS = 1.5 * second;

/**
 * A free rider waits until the bucket is full and no contributor was served for a while, so that its chunk is not on
 * the uplink when a contributor requests the next one. On a fast uplink it would be gone by then.
 */
function freeRiderWaitMs({ bucket, peers, uplink, options, now }: EngineState): number {
  if (uplink.bytesPerSecond >= options.uplinkFreeBytesPerSecond)
    return bucket.waitMs(Number.POSITIVE_INFINITY, now);
  let servedAt = Number.NEGATIVE_INFINITY;
  for (const { freeRider, lastReadAt } of peers.values())
    if (!freeRider) servedAt = Math.max(servedAt, lastReadAt);
  return Math.max(bucket.waitMs(Number.POSITIVE_INFINITY, now), servedAt + CONTRIBUTOR_PAUSE_MS - now);
}

/** A store read for an upload has finished. Without `data`, the piece is gone. */
export function onRead(state: EngineState, { read, data, gzipped }: Extract<Input, { type: "read" }>): void {
  const pending = state.reads.get(read);
  if (!pending) return;
  state.reads.delete(read);
  // The limits were charged the plain size. In the end they count only what is sent.
  charge(state, -pending.length);
  if (pending.compressed && data) state.compressibility.tried(pending.compressed, gzipped !== undefined);
  const peer = state.peers.get(pending.peer);
  const request = peer?.uploads.finishRead(pending.request);
  if (!peer || !request) return;
  const { content, piece, offset } = request;
  const handle = peer.handle(content);
  if (data === undefined) {
    onLost(state, content, piece);
    reject(state, peer, request, "not-had");
  } else if (handle !== undefined) {
    const bytes = (gzipped ?? data).byteLength;
    const type = gzipped ? "gzip-chunk" : "chunk";
    probeIfDue(state, peer);
    state.uplink.sent(bytes, state.now);
    send(state, peer.id, { type, handle, request: request.request, piece, offset, data: gzipped ?? data });
    charge(state, bytes);
    if (state.reads.size === 0) stopAtLimits(state, 1);
    if (gzipped) {
      state.bucket.take(bytes - data.byteLength, state.now);
      state.serveAt = 0;
    }
    peer.sent.add(bytes, state.now);
    const isOnly = receivesAllHaves(state, content) && state.relayed.sent(content, piece, peer.id);
    // Nobody can forward what no other peer wants, such as an earlier part of a video.
    if (isOnly && [...state.peers.values()].some((other) => other !== peer && other.wants(content, piece)))
      peer.exclusiveBytes += data.byteLength;
    const isLive = state.contents.get(content)?.transfer.geometry.isBroadcast;
    report(state, {
      type: "uploaded",
      peer: peer.id,
      bytes,
      ...(isLive && { gapMs: state.now - state.uploadedAt }),
    });
    state.uploadedAt = state.now;
  }
}

/**
 * Peers suppress `have` for pieces that we have, unless we are a seeder. Without those frames we cannot see forwarding.
 */
function receivesAllHaves({ contents, options }: EngineState, content: ContentId): boolean {
  return options.sendHavesToHolders || (contents.get(content)?.transfer.complete ?? false);
}

export function setCongested({ peers }: EngineState, id: PeerId, isCongested: boolean): void {
  const peer = peers.get(id);
  if (peer) peer.congested = isCongested;
}

export function limitUploads(state: EngineState, bytesPerSecond = Number.POSITIVE_INFINITY): void {
  state.uploadBytesPerSecond = Math.min(state.options.uploadBytesPerSecond, bytesPerSecond);
  paceUploads(state);
}

/** How often free riders are identified, and unused upload slots are reassigned. */
const FILL_EVERY_MS = 2 * second;

/** Chooses which peers to unchoke, if due. Returns when to run again. */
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
    assignSlots(state, isRound);
  }
  // While any request is queued, free riders must be known, even if there are slots for all.
  const again = state.waiting.size > 0 || state.lacksSlots;
  return again ? Math.min(state.chokeAt, state.fillAt) : Number.POSITIVE_INFINITY;
}

/** A choke round reassigns all slots. Between rounds, only free ones and those of non-reciprocating peers change. */
function assignSlots(state: EngineState, isRound: boolean): void {
  const { now, options } = state;
  const interestedPeers = [...state.peers.values()].filter((peer) => peer.interestedIn(state.contents));
  const interested = interestedPeers.map((peer) => ({
    peer: peer.id,
    downloadBytesPerSecond: peer.pipeline.meter.rate(now),
    uploadBytesPerSecond: peer.sent.rate(now),
    connectedAt: peer.connectedAt,
    served: !peer.choking,
    freeRider: peer.freeRider,
    nonReciprocating: peer.nonReciprocating,
  }));
  // An unchoked peer that has all our pieces requests nothing. It must not block a slot.
  const idle = interestedPeers.filter((peer) => isIdle(peer, now)).length;
  const slots = state.uploadAllowed ? options.uploadSlots + idle : 0;
  state.lacksSlots = slots > 0 && interested.length > slots;
  const kept = isRound
    ? []
    : interested.filter(({ served, nonReciprocating }) => served && !nonReciprocating).slice(0, slots);
  const others = interested.filter((one) => !kept.includes(one));
  const chosen = new Set(state.choker.choose(others, slots - kept.length, now));
  for (const { peer } of kept) chosen.add(peer);
  for (const { id } of spareSlotUsers(state).slice(0, slots - chosen.size)) chosen.add(id);
  for (const peer of state.peers.values()) setChoking(state, peer, !chosen.has(peer.id));
}

/** A player requests its next segment within this time. */
const BETWEEN_SEGMENTS_MS = 15 * second;

/**
 * The peers that may have the slots that no interested peer needs, in order. A player would fall back to the origin if
 * it were choked between two segments. Then come peers that prefetch, and then those that have been idle for longer.
 */
function spareSlotUsers({ peers, contents, now }: EngineState): Peer[] {
  const rank = ({ usesSpare, choking, lastReadAt }: Peer) =>
    usesSpare ? 1 + Number(choking) : now - lastReadAt < BETWEEN_SEGMENTS_MS ? 0 : 3;
  return [...peers.values()]
    .filter(
      (peer) =>
        peer.usesSpare ||
        ((!peer.choking || peer.isPaused) && !peer.freeRider && !peer.interestedIn(contents)),
    )
    .sort((a, b) => rank(a) - rank(b));
}

/** True if the peer has been unchoked for a while, but has no recent or queued request. */
function isIdle({ choking, servedSince, sent, uploads }: Peer, now: number): boolean {
  if (choking || servedSince === undefined || now < servedSince + FILL_EVERY_MS) return false;
  return uploads.waiting + uploads.reading === 0 && sent.rate(now) === 0;
}

function setChoking(state: EngineState, peer: Peer, choking: boolean): void {
  const isPaused = !state.uploadAllowed;
  if (peer.choking === choking && peer.isPaused === isPaused) return;
  peer.choking = choking;
  peer.isPaused = isPaused;
  state.suggestSoon = true;
  send(state, peer.id, {
    type: choking ? "choke" : "unchoke",
    handle: 0,
    request: isPaused ? UPLOADS_OFF : 0,
  });
  if (choking) {
    state.waiting.delete(peer);
    for (const request of peer.uploads.drain()) reject(state, peer, request, "choked");
  } else peer.servedSince ??= state.now;
}

function identifyFreeRiders(state: EngineState): void {
  const seeding = [...state.contents.values()].every(({ transfer }) => transfer.complete);
  for (const peer of state.peers.values()) {
    const { pipeline, servedSince, sent } = peer;
    // Once we are seeding, the peer's earlier behaviour still counts.
    if (!seeding) peer.withholds = (peer.choked || pipeline.snubbed) && hasWhatWeNeed(state, peer);
    // A single peer delays nobody, and has nobody to forward pieces to.
    peer.freeRider =
      state.peers.size > 1 &&
      state.freeRiders.isFreeRider({
        uploadedBytes: sent.total,
        downloadedBytes: pipeline.meter.total,
        servedForMs: servedSince === undefined ? 0 : state.now - servedSince,
        withholds: peer.withholds,
        seeding,
        exclusiveBytes: peer.exclusiveBytes,
        forwardedBytes: peer.forwardedBytes,
      });
  }
}

function hasWhatWeNeed(state: EngineState, peer: Peer): boolean {
  for (const [content, { transfer, viewing }] of state.contents) {
    const theirs = peer.remote(content)?.have;
    if (!theirs || transfer.complete) continue;
    const { pieces, wants } = transfer;
    // A viewer needs neither other renditions nor what it has already seen, and a site's visitor not all of the site.
    const isViewer = wants.playing || viewing !== undefined;
    for (const piece of isViewer ? wants.heads().keys() : theirs)
      if (theirs.has(piece) && !pieces.have.has(piece) && wants.covers(piece)) return true;
  }
  return false;
}
