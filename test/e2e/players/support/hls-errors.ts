import type { ErrorData } from "hls.js";

/**
 * On a busy machine hls.js reports stalls, and its jump to the first frame at 0.08 s. Pages also inline this function's source,
 * so it must use no import.
 */
export function isFromBusyMachine({ details, error }: ErrorData): boolean {
  const isFirstJump = details === "bufferSeekOverHole" && error.message.includes("from 0 to 0.");
  return isFirstJump || details === "bufferStalledError";
}
