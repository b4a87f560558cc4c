/**
 * Rivulet: a site's files and videos come from other viewers' browsers first, verified, and from the site's own server
 * when peers are missing, slow or wrong. `new Rivulet({ signal, manifest })` starts it, and its `fetch` replaces the
 * page's.
 *
 * The folders beside this file; each imports only those above it in this list:
 *
 * - `base/`: ids, errors, bytes, time, random numbers
 * - `protocol/`: the messages between peers, and between a peer and the signaling server
 * - `content/`: manifests, pieces and their hashes
 * - `engine/`: every decision, as a function from inputs to effects that knows no browser, no clock and no network
 * - `network/`: the ring of peers that stands in for the signaling server; as pure as the engine
 * - `platform/`: WebRTC, the signaling server, the origin and the store, each behind a port of the engine
 * - `client/`: `Rivulet`, which runs the engine, in a worker or in the page, and performs its effects
 * - `players/` (hls.js, Shaka Player, dash.js), `site/` (the script tag), `share/` (sending files), `room/` (rooms and
 *   calls): they never import each other
 * - `cli/`: the `rivulet` command
 *
 * To see how they work together, follow one `fetch` of a listed file:
 *
 * 1. `client/rivulet.ts` reads the request, and `client/session.ts` answers it.
 * 2. `client/manifest/manifest-index.ts` finds the resource that the URL names.
 * 3. `client/responses/response.ts` reads the range, makes the answer's head, and asks the engine for the bytes.
 * 4. `runtime/engine-runner.ts` gives the engine this input, and performs the effects that it returns.
 * 5. `engine/engine.ts` decides which chunks to request from which peer, and which pieces from the origin.
 * 6. `runtime/peer-connections.ts` sends the requests and receives the chunks; `client/responses/origin-downloads.ts` asks the
 *    origin.
 * 7. `runtime/verified-pieces.ts` checks each piece against its hash, gives it to the page, and stores it.
 *
 * @packageDocumentation
 */

export { type ErrorCode, RivuletError } from "./base/errors.ts";
export type { RivuletEvents } from "./client/events.ts";
export {
  DEFAULTS,
  type RivuletOptions,
  type SearchOptions,
  type ServerlessOptions,
} from "./client/options.ts";
export type { Line, Playback, RivuletRequestInit } from "./client/playback.ts";
export { Rivulet, type RivuletState } from "./client/rivulet.ts";
export type { Sharing, SharingPolicy } from "./client/sharing.ts";
export type { BytesBySource, PeerStats, ResourceStats, RivuletStats } from "./client/statistics.ts";
export type { SearchHit } from "./protocol/network-frame.ts";
