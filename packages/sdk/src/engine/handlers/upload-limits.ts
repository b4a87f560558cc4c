import type { HeldPiece } from "../peers/upload-allowance.ts";
import { type EngineState, report } from "../state.ts";

/* Whether we upload at all: the page's switch, and the options `maxUploadBytes` and `maxUploadRatio`. */

export function enableUploads(state: EngineState, isEnabled: boolean): void {
  state.isUploadEnabled = isEnabled;
  reviewUploads(state);
}

/** Counts an upload towards both limits. A negative number refunds. */
export function charge(state: EngineState, bytes: number): void {
  state.uploadLeftBytes -= bytes;
  state.allowance.spend(bytes);
}

export function exceedsLimits({ uploadLeftBytes, allowance }: EngineState, bytes: number): boolean {
  return bytes > Math.min(uploadLeftBytes, allowance.leftBytes);
}

/** Stops uploads if a limit has no room for so many more bytes. */
export function stopAtLimits(state: EngineState, bytes: number): void {
  if (!exceedsLimits(state, bytes)) return;
  if (bytes > state.uploadLeftBytes) state.uploadLeftBytes = 0;
  else setAtRatio(state, true);
  reviewUploads(state);
}

/** We have a piece, which may raise the allowance. */
export function creditPiece(state: EngineState, piece: HeldPiece): void {
  state.allowance.add(piece);
  if (!state.isAtUploadRatio || !state.allowance.isRefilled) return;
  setAtRatio(state, false);
  reviewUploads(state);
}

function setAtRatio(state: EngineState, isReached: boolean): void {
  state.isAtUploadRatio = isReached;
  report(state, { type: "upload-ratio", isReached });
}

/** Peers are sent our pieces, or are choked. */
function reviewUploads(state: EngineState): void {
  const allowed = state.isUploadEnabled && state.uploadLeftBytes > 0 && !state.isAtUploadRatio;
  if (allowed && !state.uploadAllowed) {
    for (const open of state.contents.values()) open.newPieces = [...open.transfer.pieces.have];
  }
  state.uploadAllowed = allowed;
  state.rechoke = true;
}
