import { KIB, MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { FileDeadlines } from "#sdk/client/deadlines.ts";
import type { Effect } from "#sdk/engine/io.ts";
import { CAN_GZIP } from "#sdk/protocol/capabilities.ts";
import type { RequestFrame } from "#sdk/protocol/frames/request.ts";
import { simContent } from "#test/simulator/sim-content.ts";
import { peerNo, Stage } from "./stage.ts";

const SIZE_BYTES = 12 * MIB;
const RATIO = 1 / 3;
const FILE = simContent(1, [SIZE_BYTES]);
export const PIECES = FILE.geometry.pieceCount;
export const COMPRESSED_BYTES = SIZE_BYTES * RATIO;
/** On the wire, bytes per second. */
export const ORIGIN_RATE = 2 * MIB;
/** How long the file takes without Rivulet. */
export const PLAIN_MS = (COMPRESSED_BYTES * second) / ORIGIN_RATE;
/** `maxSlowdown`, the shared budget, and a few steps of the simulation. */
export const BUDGET_MS = 1.1 * PLAIN_MS + 200 + 100;
const STEP_MS = 20;

export interface Holder {
  /** Default: all. */
  readonly has?: (piece: number) => boolean;
  /** On the wire. */
  readonly bytesPerSecond: number;
  readonly joinsMs?: number;
  readonly leavesMs?: number;
  readonly stallsMs?: number;
  /** Its browser has no `CompressionStream`. */
  readonly lacksGzip?: boolean;
}

export interface Download {
  readonly holders: readonly Holder[];
  readonly stored?: (piece: number) => boolean;
  readonly options?: { patienceMs?: number; maxSlowdown?: number; minBytesPerSecond?: number };
  readonly isMeasured?: boolean;
  /** The origin sends Content-Length with the compressed file. */
  readonly statesSize?: boolean;
}

/** Downloads a file in virtual time, from an origin that compresses it unless a range is requested. */
export function downloadCompressed({
  holders,
  stored = () => false,
  options,
  isMeasured,
  statesSize,
}: Download) {
  const { content, geometry } = FILE;
  const stage = new Stage({ gzip: true, minChunkBytes: 16 * KIB, firstWindowBytes: 2 * MIB });
  const all = Array.from({ length: PIECES }, (_, piece) => piece);
  const peers = holders.map((holder, at) => ({
    ...holder,
    id: peerNo(at + 1),
    queue: [] as RequestFrame[],
    credit: 0,
  }));
  const fetches = new Map<number, { next: number; end: number; isWhole: boolean; credit: number }>();
  const result = {
    originBytes: 0,
    streams: 0,
    ranges: 0,
    peerBytes: 0,
    firstByteMs: Number.NaN,
    ms: Number.NaN,
  };
  let elapsedMs = 0;

  const perform = (effect: Effect) => {
    if (effect.type === "verify") stage.verifies(effect.piece, FILE);
    else if (effect.type === "cancel-origin") fetches.delete(effect.fetch);
    else if (effect.type === "fetch-origin") {
      const { fetch, first, count, whole } = effect;
      fetches.set(fetch, { next: first, end: first + count, isWhole: whole, credit: 0 });
      result[whole ? "streams" : "ranges"]++;
    } else if (effect.type === "deliver") {
      if (effect.start === 0) result.firstByteMs = elapsedMs;
      if (effect.end === SIZE_BYTES) result.ms = elapsedMs;
      stage.input({ type: "consumed", want: effect.want, position: effect.end });
    } else if (effect.type === "send") {
      const { frame } = effect;
      const peer = peers.find(({ id }) => id === effect.peer);
      if (frame.type === "request") peer?.queue.push(frame);
      if (peer && frame.type === "cancel")
        peer.queue = peer.queue.filter(({ request }) => request !== frame.request);
    }
  };
  const settle = () => {
    for (let effect = stage.effects.shift(); effect; effect = stage.effects.shift()) perform(effect);
  };
  const runPeer = (peer: (typeof peers)[number]) => {
    const { id, has = () => true, joinsMs = 0, leavesMs = Infinity, stallsMs = Infinity, lacksGzip } = peer;
    const isNow = (ms: number) => ms <= elapsedMs && elapsedMs < ms + STEP_MS;
    if (isNow(joinsMs) && joinsMs < leavesMs)
      stage.meet(id, { content: FILE, have: all.filter(has), capabilities: lacksGzip ? 0 : CAN_GZIP });
    if (isNow(leavesMs)) stage.input({ type: "disconnected", peer: id });
    if (elapsedMs >= Math.min(leavesMs, stallsMs)) return;
    peer.credit = peer.queue.length > 0 ? peer.credit + (peer.bytesPerSecond * STEP_MS) / second : 0;
    for (let [next] = peer.queue; next; [next] = peer.queue) {
      const { request, piece, offset, length } = next;
      const wireBytes = Math.ceil(lacksGzip ? length : length * RATIO);
      if (peer.credit < wireBytes) break;
      peer.credit -= wireBytes;
      peer.queue.shift();
      result.peerBytes += wireBytes;
      const frame = {
        type: "chunk",
        handle: 1,
        request,
        piece,
        offset,
        data: { byteLength: length },
      } as const;
      stage.input({ type: "frame", peer: id, frame, ...(!lacksGzip && { wireBytes }) });
    }
  };
  const measure = () =>
    stage.input({
      type: "origin-measured",
      speed: { bytesPerSecond: ORIGIN_RATE, responseMs: 20, trustedMs: 3000 },
    });
  const runOrigin = () => {
    if (fetches.size > 0 && elapsedMs % 200 === 0) measure();
    for (const [fetch, one] of fetches) {
      one.credit += (ORIGIN_RATE * STEP_MS) / second / fetches.size;
      while (one.next < one.end) {
        const byteLength = geometry.length(one.next);
        const wireBytes = byteLength * (one.isWhole ? RATIO : 1);
        if (one.credit < wireBytes) break;
        one.credit -= wireBytes;
        result.originBytes += wireBytes;
        stage.input({ type: "origin-piece", fetch, piece: one.next++, data: { byteLength } });
      }
      if (one.next === one.end && fetches.delete(fetch)) stage.input({ type: "origin-done", fetch });
    }
  };

  stage.add(FILE, all.filter(stored));
  stage.input({ type: "tracker", tracker: { state: "down" } });
  if (isMeasured) measure();
  const compressed = { bytes: statesSize ? COMPRESSED_BYTES : undefined, isExact: statesSize === true };
  stage.input({ type: "origin-encoding", content, resource: 0, compressed });
  for (const peer of peers) runPeer(peer);
  const deadline = new FileDeadlines({ maxSlowdown: 1.1, ...options }, 0).next(stage.now);
  stage.want({ content, end: SIZE_BYTES, isWholeFile: true }, deadline);
  while (Number.isNaN(result.ms) && elapsedMs < 120 * second) {
    settle();
    elapsedMs += STEP_MS;
    stage.wait(STEP_MS);
    for (const peer of peers) runPeer(peer);
    runOrigin();
    settle();
  }
  return { ...result, originBytes: Math.round(result.originBytes) };
}
