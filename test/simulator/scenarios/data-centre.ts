import { minute, second } from "#sdk/base/time.ts";
import type { Deadline } from "#sdk/engine/io.ts";
import type { EngineOptions } from "#sdk/engine/options.ts";
import type { LinkOptions } from "../link.ts";
import { World } from "../world.ts";

/** A data centre: no NAT, a round trip of 1 ms between hosts, a tracker in the same building. */
const HANDSHAKE_MS = 2;
const LATENCY_MS = 0.25;
const TRACKER = { latencyMs: 0.5, connectMs: HANDSHAKE_MS, timeoutMs: 100, intervalMs: 3 * second };
/** SHA-256 with hardware acceleration, and pieces that are still in memory. */
const DISK = { hashBytesPerSecond: 2e9, readMs: 0.1 };
/** A piece's time per hop besides its transmission: request, hash check and `have`. */
const HANDLING_MS = 3;
/** There is no origin to fall back to, so no piece is urgent. */
export const NO_DEADLINE: Deadline = { firstByteMs: 600 * minute, minBytesPerSecond: 1_000_000 };

export function dataCentreWorld(seed: number, pieceBytes: number): World {
  const net = new World({
    seed,
    tracker: TRACKER,
    options: {
      iceMs: HANDSHAKE_MS,
      controlLane: true,
      highWatermarkBytes: 2 * pieceBytes,
      disk: DISK,
      checked: false,
    },
  });
  net.stopwatch.running = true;
  return net;
}

export function dataCentreLink(bytesPerSecond: number): LinkOptions {
  return {
    upBytesPerSecond: bytesPerSecond,
    downBytesPerSecond: bytesPerSecond,
    latencyMs: LATENCY_MS,
    cutThrough: true,
  };
}

/**
 * Engine options for a data centre: a chunk is a whole piece, timeouts suit a 1 ms RTT, and all peers are trusted.
 * Uploads are paced at the known link rate, so that rare pieces go first. Requests that wait too long behind rarer
 * pieces are rejected, and go to another peer.
 */
export function dataCentre(link: {
  readonly bytesPerSecond: number;
  readonly pieceBytes: number;
}): Partial<EngineOptions> {
  const { bytesPerSecond, pieceBytes } = link;
  const pieceMs = (1000 * pieceBytes) / bytesPerSecond;
  const hopMs = pieceMs + HANDLING_MS;
  return {
    chunkBytes: pieceBytes,
    minChunkBytes: pieceBytes,
    maxUnverifiedBytes: 64 * pieceBytes,
    maxOriginFetches: 0,
    gossip: false,
    uploadSlots: 12,
    minPipeline: 1,
    // More would commit a host to a busy peer's queue while another one has the piece and is idle.
    queueTargetMs: 2 * HANDLING_MS,
    planEveryMs: Math.min(1, pieceMs / 4),
    haveEveryMs: 0,
    dialTimeoutMs: 100,
    redialAfterMs: 300,
    uploadBytesPerSecond: bytesPerSecond,
    uploadBurstBytes: pieceBytes,
    uplinkFreeBytesPerSecond: 0,
    newcomerBytes: Number.POSITIVE_INFINITY,
    uploadTurnMs: 10 * hopMs,
    shedAfterMs: 2 * hopMs,
    suggestAheadMs: 1.5 * hopMs,
    idleAfterMs: 20 * hopMs,
  };
}
