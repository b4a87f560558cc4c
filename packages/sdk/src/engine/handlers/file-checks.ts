import type { PieceRun } from "../../protocol/piece-run.ts";
import type { Input } from "../io.ts";
import { type EngineState, type OpenContent, report, send } from "../state.ts";

/*
 * With the option `checksFiles`, no chunk of a file is sent before the page has allowed that file. A check costs the origin a
 * request, so it begins only when a peer wants the file. Until it ends, the file is advertised, and requests for it are held.
 */

/** Bounds the work for one frame. The other files are checked when they are requested. */
const MAX_FILES_PER_INTEREST = 64;

/** Whether the file of a piece may be uploaded; undefined until its check has ended, which this begins. */
export function mayUpload(state: EngineState, open: OpenContent, piece: number): boolean | undefined {
  const { content, geometry } = open.transfer;
  // A growing content has only a player's segments.
  if (!state.options.checksFiles || geometry.isGrowing) return true;
  const resource = geometry.resourceOf(piece);
  if (!open.checks.has(resource)) {
    open.checks.set(resource, undefined);
    report(state, { type: "check-file", content, resource });
  }
  return open.checks.get(resource);
}

/** A peer's window has room for few requests, so a page's files would otherwise be checked one after the other. */
export function checkWantedFiles(state: EngineState, open: OpenContent, runs: readonly PieceRun[]): void {
  const { geometry, pieces } = open.transfer;
  if (!state.options.checksFiles || !state.uploadAllowed) return;
  let left = MAX_FILES_PER_INTEREST;
  for (const { first, count } of runs)
    for (let piece = first; piece < first + count && geometry.has(piece) && left-- > 0;) {
      if (pieces.have.has(piece)) mayUpload(state, open, piece);
      const file = geometry.piecesOf(geometry.resourceOf(piece));
      piece = file.first + file.count;
    }
}

export function onFileChecked(state: EngineState, input: Extract<Input, { type: "file-checked" }>): void {
  const { content, resource, mayUpload } = input;
  const open = state.contents.get(content);
  if (!open || open.checks.get(resource) || open.checks.get(resource) === mayUpload) return;
  open.checks.set(resource, mayUpload);
  const { geometry, pieces } = open.transfer;
  const { first, count } = geometry.piecesOf(resource);
  for (let piece = first; piece < first + count; piece++) {
    if (!mayUpload) open.withheld.add(piece);
    else if (open.withheld.delete(piece) && pieces.have.has(piece)) open.newPieces.push(piece);
  }
  if (mayUpload) return;
  for (const peer of state.peers.values()) {
    const handle = peer.handle(content);
    if (peer.bridge && peer.isBridged(content)) peer.bridge.isRestartDue = true;
    else if (handle !== undefined)
      send(state, peer.id, { type: "withheld", handle, request: 0, piece: first });
  }
}
