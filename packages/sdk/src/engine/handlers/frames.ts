import { violation } from "../../base/errors.ts";
import type { Frame } from "../../protocol/frame.ts";
import { FILE_LIST } from "../../protocol/frames/files.ts";
import { UPLOADS_OFF } from "../../protocol/frames/header-only.ts";
import type { Input } from "../io.ts";
import type { Peer } from "../peers/peer.ts";
import { admitsToChain, type EngineState, report, send } from "../state.ts";
import { onBye, onHello, onViolation } from "./connections.ts";
import { onChoke, onChunk, onReject, onUnchoke, onWithheld } from "./downloads.ts";
import { onPeers, onRoster } from "./gossip.ts";
import { onClose } from "./opening.ts";
import { onQueryFrame } from "./queries.ts";
import { onExpecting } from "./segments.ts";
import { onFileList, onOpenedById, onProofs } from "./sharing.ts";
import { onIntroduce } from "./signaling.ts";
import { onSuggest } from "./suggestions.ts";
import { onFetching, onHave, onInterested } from "./updates.ts";
import { onPong } from "./uplink-probes.ts";
import { onFileRequest, onRequest } from "./uploads.ts";

/** Handles a frame, and disconnects a peer that violates the protocol. */
export function onFrame(state: EngineState, input: Extract<Input, { type: "frame" }>): void {
  const { peer: id, frame, wireBytes } = input;
  const peer = state.peers.get(id);
  if (!peer) return;
  try {
    // A peer that sent nothing at all was unable to respond rather than unwilling, so lift its snub.
    const wasSilent = state.now >= peer.lastFrameAt + state.options.snubAfterMs;
    if (wasSilent && peer.pipeline.forgive()) state.replan = true;
    peer.lastFrameAt = state.now;
    peer.pinged = false;
    if (!peer.hasHello && frame.type !== "hello" && frame.type !== "bye") throw violation("no hello");
    handle(state, peer, frame, wireBytes);
  } catch (error) {
    onViolation(state, id, error);
  }
}

/** Handlers throw if a frame violates the protocol. */
function handle(state: EngineState, peer: Peer, frame: Frame, wireBytes?: number): void {
  const isAboutFiles = frame.handle === FILE_LIST;
  switch (frame.type) {
    // the connection
    case "hello":
      return onHello(state, peer, frame);
    case "ping":
      return send(state, peer.id, { type: "pong", handle: 0, request: frame.request });
    case "pong":
      return onPong(state, peer, frame.request);
    case "bye":
      return onBye(state, peer, frame);
    // contents, and what each side has and wants of them
    case "open":
      return onOpenedById(state, peer, frame);
    case "close":
      return onClose(state, peer, frame.handle);
    case "proofs":
      return onProofs(state, peer, frame);
    case "files":
      return onFileList(state, peer, frame);
    case "query":
    case "hits":
      return onQueryFrame(peer, frame);
    case "have":
      return (isAboutFiles ? onFileList : onHave)(state, peer, frame);
    case "withheld":
      return onWithheld(state, peer, frame);
    case "interested":
      return (isAboutFiles ? onFileList : onInterested)(state, peer, frame);
    case "fetching":
      return (isAboutFiles ? onFileList : onFetching)(state, peer, frame);
    case "expecting":
      return (isAboutFiles ? onFileList : onExpecting)(state, peer, frame);
    case "suggest":
      return onSuggest(state, peer, frame);
    // we download
    case "choke":
      return onChoke(state, peer, frame.request === UPLOADS_OFF);
    case "unchoke":
      return onUnchoke(state, peer);
    case "chunk":
      if (wireBytes && !peer.usesGzip) throw violation("a gzip chunk without the capability");
      return onChunk(state, peer, frame, wireBytes);
    case "gzip-chunk":
      throw violation("a gzip chunk that cannot be inflated");
    case "reject":
      return onReject(state, peer, frame);
    // we upload
    case "request":
      return (isAboutFiles ? onFileRequest : onRequest)(state, peer, frame);
    case "cancel":
      return peer.uploads.cancel(frame.request);
    // the swarm
    case "peers":
      return onPeers(state, peer, frame);
    case "roster":
      return onRoster(state, peer, frame);
    case "introduce":
      return onIntroduce(state, peer, frame);
    case "chain":
      if (!admitsToChain(state, peer.id)) return;
      return report(state, { type: "chain", peer: peer.id, data: frame.data });
    default:
      return frame satisfies never;
  }
}
