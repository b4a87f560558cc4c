import type { Rivulet } from "@rivulet/sdk";
import { resultWithin, sleep } from "../../../packages/sdk/src/platform/timers.ts";
import { FILE_BYTES, STEP_MS, type Transfer } from "./messages.ts";

const RETRY_MS = 250;

/** Fetches one file of a run from the other peer, within `STEP_MS`. The page and the server judge by this same rule. */
export async function receive(rivulet: Rivulet, url: string): Promise<Transfer> {
  const stop = new AbortController();
  const banned = new Promise<Transfer>((resolve) => {
    const off = rivulet.on("peer-banned", () => resolve({ kind: "corrupt" }));
    stop.signal.addEventListener("abort", off);
  });
  let hasConnected = rivulet.stats.peers.length > 0;
  const off = rivulet.on("peer-connected", () => {
    hasConnected = true;
  });
  const fetched = fetchFromPeer(rivulet, url, stop.signal).catch(() => undefined);
  const transfer = await resultWithin(STEP_MS, Promise.race([banned, fetched]));
  stop.abort();
  off();
  return transfer ?? { kind: hasConnected ? "stalled" : "no-connection" };
}

async function fetchFromPeer(
  rivulet: Rivulet,
  url: string,
  signal: AbortSignal,
): Promise<Transfer | undefined> {
  // The engine leaves a missing or slow peer for the origin, which does not send the file. A slow device gets more tries.
  for (; !signal.aborted; await sleep(RETRY_MS)) {
    if (rivulet.stats.peers.length === 0) continue;
    const bytes = await sizeOfBody(rivulet.fetch(url, { signal })).catch(() => 0);
    // The engine hands over only pieces whose hashes match the manifest.
    const { peerBytes, originBytes } = rivulet.stats;
    if (bytes === FILE_BYTES && peerBytes > 0 && originBytes === 0) return { kind: "verified", bytes };
  }
  return undefined;
}

async function sizeOfBody(response: Promise<Response>): Promise<number> {
  return (await (await response).arrayBuffer()).byteLength;
}
