import { violation } from "../../base/errors.ts";
import { identityOf } from "../../base/rendezvous.ts";
import { second } from "../../base/time.ts";
import type { SuggestFrame } from "../../protocol/frames/suggest.ts";
import { MAX_SUGGESTED_PIECES } from "../../protocol/limits.ts";
import { type Peer, uploadRate } from "../peers/peer.ts";
import { type EngineState, type OpenContent, send } from "../state.ts";
import { SuggestionPicker } from "../transfer/suggestion-picker.ts";
import type { ContentTransfer } from "../transfer/transfer.ts";

/*
 * Super-seeding: a seeder that serves several peers suggests each piece to one of them. It then uploads each piece
 * about once, and the peers exchange the rest. Suggestions from incomplete peers would cost more than they gain.
 */

/** Suggests pieces of each complete content, if due. Returns when to run again. */
export function suggestPieces(state: EngineState): number {
  let wakeAt = Number.POSITIVE_INFINITY;
  for (const open of state.contents.values()) {
    const { suggestions, transfer } = open;
    if (!transfer.complete) continue;
    if (state.suggestSoon)
      suggestions.dueAt = Math.min(suggestions.dueAt, suggestions.doneAt + state.options.planEveryMs);
    if (state.now >= suggestions.dueAt) suggest(state, open);
    wakeAt = Math.min(wakeAt, suggestions.dueAt);
  }
  state.suggestSoon = false;
  return wakeAt;
}

/** After this long without a request, the uplink has spare capacity. */
const SPARE_AFTER_MS = second / 2;

function suggest(state: EngineState, { transfer, suggestions, withheld }: OpenContent): void {
  const { now, options } = state;
  const { content, geometry, availability } = transfer;
  suggestions.doneAt = now;
  const served = [...state.peers.values()].filter((peer) => isServed(peer, transfer, now));
  if (served.length < 2 || [...state.peers.values()].some((peer) => peer.remote(content)?.have.complete)) {
    // A single peer needs no suggestions. And beside another seeder no piece is new to the swarm, so peers that are not
    // connected to that one would wait for suggestions that never come.
    if (suggestions.picker) for (const peer of served) sendSuggestions(state, peer, transfer, []);
    suggestions.picker = undefined;
    suggestions.dueAt = Number.POSITIVE_INFINITY;
    return;
  }
  suggestions.picker ??= new SuggestionPicker(geometry.pieceCount, identityOf(state.self, content) >>> 0);
  // Pieces that others wait for do not go to peers that fail to forward them.
  const trusted = served.filter(({ freeRider }) => !freeRider);
  const recipients = (trusted.length > 0 ? trusted : served).map((peer) => ({
    peer: peer.id,
    lacks: (piece: number) => peer.wants(content, piece, true) && !withheld.has(piece),
  }));
  const picks = suggestions.picker.pick(recipients, {
    budget: suggestionBudget(state, served, geometry.length(0)),
    availability: (piece) => availability.of(piece),
    // With free riders fewer uplinks forward pieces, so ours repeats them before it is idle. New pieces still go first.
    repeat: now >= state.requestedAt + SPARE_AFTER_MS || served.some(({ freeRider }) => freeRider),
    ttlMs: options.suggestionMs,
    now,
  });
  for (const peer of served) {
    const pieces = picks.get(peer.id);
    if (pieces) sendSuggestions(state, peer, transfer, pieces);
  }
  suggestions.dueAt = now + Math.min(SPARE_AFTER_MS, options.suggestionMs);
}

/** A peer whose channel stays congested this long may be gone: even slow peers receive a chunk in a few hundred ms. */
const GONE_AFTER_MS = second;

/** True if the peer is unchoked, and wants pieces of the content that it lacks. */
function isServed(peer: Peer, { content, geometry }: ContentTransfer, now: number): boolean {
  const remote = peer.remote(content);
  // Others would wait for the pieces that are suggested to a peer that is gone.
  if (peer.congested && now > peer.lastReadAt + GONE_AFTER_MS) return false;
  if (peer.isBridged(content)) return false;
  if (peer.choking || !remote?.interest?.any || peer.handle(content) === undefined) return false;
  return geometry.fits(remote.have) && !remote.have.complete;
}

/** The minimum of open suggestions to all peers together, so that the uplink does not idle. */
const MIN_SUGGESTIONS = 3;

/**
 * How many suggestions may be open: as many pieces as we can upload in `suggestAheadMs`, less those already requested.
 */
function suggestionBudget({ now, options, uplink }: EngineState, served: Peer[], pieceBytes: number): number {
  let queuedBytes = 0;
  for (const peer of served) queuedBytes += peer.uploads.waitingBytes;
  // Its current upload rate alone would never show a seeder that it could send more.
  const bytesPerSecond = Math.max(uploadRate(served, now), uplink.bytesPerSecond);
  const flowing = Math.ceil((bytesPerSecond * options.suggestAheadMs) / second / pieceBytes);
  return (
    Math.min(MAX_SUGGESTED_PIECES, Math.max(MIN_SUGGESTIONS, flowing + 1)) -
    Math.floor(queuedBytes / pieceBytes)
  );
}

function sendSuggestions(
  state: EngineState,
  peer: Peer,
  { content }: ContentTransfer,
  pieces: readonly number[],
): void {
  const handle = peer.handle(content);
  if (handle !== undefined) send(state, peer.id, { type: "suggest", handle, request: 0, pieces });
}

export function onSuggest(state: EngineState, peer: Peer, { handle, pieces }: SuggestFrame): void {
  const remote = peer.byHandle(handle);
  remote.suggested = pieces.length > 0 ? (remote.suggested ?? new Set()) : undefined;
  for (const piece of pieces) {
    if (piece >= remote.have.end) throw violation("no such piece");
    remote.suggested?.add(piece);
  }
  state.refill = true;
}
