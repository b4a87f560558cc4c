import { KIB, MIB } from "../base/bytes.ts";
import { minute, second } from "../base/time.ts";
import { CHUNK_BYTES } from "../content/limits.ts";

/** What the engine may use, and how patient it is. Sizes are bytes, durations milliseconds. */
export interface EngineOptions {
  // connections
  /** Open connections to peers at most, whoever dialled. */
  readonly maxConnections: number;
  /** With fewer connections than this, the engine dials candidates and announces for more. */
  readonly targetConnections: number;
  /** Dials in progress at once. */
  readonly maxDials: number;
  /** A dial has failed when it takes longer than this. */
  readonly dialTimeoutMs: number;
  /** Files that wait for new peers give one that has answered our offer at least this long to connect. */
  readonly minConnectTimeoutMs: number;
  /** An earlier engine in this browser reached no peer: nothing waits for a connection until one has come about. */
  readonly peersUnreachable: boolean;
  /**
   * A peer that could not be reached, or has left, is not dialled again before this has passed. For one whose
   * connection ended otherwise, the time counts from when that connection began.
   */
  readonly redialAfterMs: number;
  /** A silent connection is pinged after this, and ended after twice this. */
  readonly pingAfterMs: number;
  /** Offences short of a proven lie (bad requests, chunks that nobody asked for) before a peer is banned. */
  readonly maxStrikes: number;
  /** How long a banned peer stays banned. */
  readonly banMs: number;
  /** Contents that one connection may open. */
  readonly maxContentsPerPeer: number;

  // the tracker and gossip
  /** How many peers an announce asks for. */
  readonly announceWant: number;
  /** How long peers may still come while the tracker has not answered an announce, or a hello. */
  readonly announceTimeoutMs: number;
  /**
   * A peer that lacks something and has no connections announces again after this, if that is sooner than the tracker
   * asks for. At least 5 s.
   */
  readonly announceAloneMs: number;
  /** Peers tell each other who shares the origin's work. Of no use without an origin. */
  readonly gossip: boolean;
  /** How often a connected peer is sent who else is connected, at most (BEP 11: a minute). */
  readonly exchangeEveryMs: number;
  /** How often neighbours are sent who shares the origin's work. */
  readonly rosterEveryMs: number;
  /** How often a peer is sent which pieces we have verified, at most. */
  readonly haveEveryMs: number;
  /** Peers that have a piece are sent who else gets it too: one may wait until somebody has all that it has. */
  readonly sendHavesToHolders: boolean;

  // what the page waits for
  /** How far past what the page has consumed a want is fetched, at most. */
  readonly windowBytes: number;
  /**
   * How far at first; further if the first byte may take long. Each byte that the page reads widens the window by one.
   * In a crowd all viewers need their next bytes soonest, so uplinks must not carry what is due in a minute.
   */
  readonly firstWindowBytes: number;
  /** Bytes held before their hash was checked; no new piece is begun beyond it. */
  readonly maxUnverifiedBytes: number;
  /** Where nothing else decides, this many pieces in a row are requested in order: a seeder reads them together. */
  readonly runPieces: number;
  /** Small news (a chunk came, a peer has another piece) is planned for together, at most this often. */
  readonly planEveryMs: number;

  // requests to peers
  /**
   * The largest request. Browsers carry 64 KiB in one message, and gain nothing from more. Other connections and
   * simulations may take more: peers answer any length that fits their frames.
   */
  readonly chunkBytes: number;
  /** The size of requests on new and slow connections; it doubles up to `chunkBytes`. */
  readonly minChunkBytes: number;
  /** Chunk requests in flight to one peer: never fewer, so that the channel does not idle. */
  readonly minPipeline: number;
  /** Chunk requests in flight to one peer: never more. */
  readonly maxPipeline: number;
  /** Requests to one peer may keep a queue of this length on its path; see `RequestWindow`. */
  readonly queueTargetMs: number;
  /** With nothing else left to request, a chunk that is this late is requested from a faster peer too. */
  readonly endgameAfterMs: number;
  /** A peer that owes chunks and has sent none for this long is snubbed: others are asked for its pieces. */
  readonly snubAfterMs: number;
  /** With nothing on its way from peers for this long, we also request pieces that a seeder did not suggest to us. */
  readonly idleAfterMs: number;
  /** How long a peer is left alone after it rejected a request as `busy`. */
  readonly busyPauseMs: number;

  // uploads
  /** Peers that are served at once. */
  readonly uploadSlots: number;
  /** How often the served peers are chosen again (BEP 3: 10 s). */
  readonly chokeEveryMs: number;
  /** How often the optimistic slot moves on (BEP 3: 30 s). */
  readonly optimisticEveryMs: number;
  /** What a peer may take before it can count as a free rider. */
  readonly newcomerBytes: number;
  /** How long a peer has, from when it is first served, before it can count as a free rider. */
  readonly newcomerMs: number;
  /** Requests of one peer that wait to be served; further ones are rejected. */
  readonly maxQueuedUploads: number;
  /** A served peer whose requests have waited this long is served before those that requested rarer pieces. */
  readonly uploadTurnMs: number;
  /** A request that has waited this long behind rarer pieces is rejected, so that the peer asks somebody else. */
  readonly shedAfterMs: number;
  /** Chunks that are being read from the store for uploads at once. */
  readonly maxReads: number;
  /** How many of them may be for one peer: enough to keep its channel busy. */
  readonly maxReadsPerPeer: number;
  /** All uploads together at most, bytes per second; `Infinity`: only the uplink limits them. */
  readonly uploadBytesPerSecond: number;
  /** After this many bytes nothing more is uploaded. */
  readonly maxUploadBytes: number;
  /** Uploads may exceed their pace by this much at once; at least a chunk. */
  readonly uploadBurstBytes: number;
  /** The pace with which the uplink is first tried; from there it doubles until a queue grows. */
  readonly uplinkStartBytesPerSecond: number;
  /** The share of the measured uplink that uploads take, 0 to 1. */
  readonly uplinkShare: number;
  /** An uplink that carries this much is left to its channels: a queue delays other traffic by milliseconds only. */
  readonly uplinkFreeBytesPerSecond: number;
  /** A seeder suggests as many pieces ahead as its uplink carries in this time. */
  readonly suggestAheadMs: number;
  /** How long a seeder suggests a piece to one peer alone. */
  readonly suggestionMs: number;

  // the origin
  /** Origin fetches at once. */
  readonly maxOriginFetches: number;
  /** How long before a piece is due the origin is asked for it, at least; longer where it was seen to take longer. */
  readonly originLeadMs: number;
  /** Resources up to this size come straight from the origin: a round trip to a peer would cost more than it saves. */
  readonly smallResourceBytes: number;
  /** The origin's work is shared in blocks of this size, so that ranges are few and long. */
  readonly assignmentBlockBytes: number;
  /**
   * A peer that has nothing else to do, or whose page cannot read on, fetches what others should have: the first backup
   * after this time, the second after twice this, and so on.
   */
  readonly backupAfterMs: number;
}

export const ENGINE_DEFAULTS: EngineOptions = {
  maxConnections: 12,
  targetConnections: 8,
  maxDials: 6,
  dialTimeoutMs: 15 * second,
  minConnectTimeoutMs: 400,
  peersUnreachable: false,
  redialAfterMs: 30 * second,
  pingAfterMs: 10 * second,
  maxStrikes: 5,
  banMs: 20 * minute,
  maxContentsPerPeer: 64,

  announceWant: 20,
  announceTimeoutMs: 500,
  announceAloneMs: Number.POSITIVE_INFINITY,
  gossip: true,
  exchangeEveryMs: 1 * minute,
  rosterEveryMs: 2.5 * second,
  haveEveryMs: 50,
  sendHavesToHolders: false,

  windowBytes: 32 * MIB,
  firstWindowBytes: 2 * MIB,
  maxUnverifiedBytes: 48 * MIB,
  runPieces: 1,
  planEveryMs: 20,

  chunkBytes: CHUNK_BYTES,
  minChunkBytes: 16 * KIB,
  minPipeline: 2,
  maxPipeline: 64,
  queueTargetMs: 8,
  endgameAfterMs: 1 * second,
  snubAfterMs: 3 * second,
  idleAfterMs: second / 2,
  busyPauseMs: 0,

  uploadSlots: 8,
  chokeEveryMs: 10 * second,
  optimisticEveryMs: 30 * second,
  newcomerBytes: 512 * KIB,
  newcomerMs: 4 * second,
  maxQueuedUploads: 256,
  uploadTurnMs: second / 2,
  shedAfterMs: Number.POSITIVE_INFINITY,
  maxReads: 16,
  maxReadsPerPeer: 4,
  uploadBytesPerSecond: Number.POSITIVE_INFINITY,
  maxUploadBytes: Number.POSITIVE_INFINITY,
  uploadBurstBytes: 256 * KIB,
  uplinkStartBytesPerSecond: 1_000_000,
  uplinkShare: 0.89,
  uplinkFreeBytesPerSecond: 10_000_000,
  suggestAheadMs: 300,
  suggestionMs: 2 * second,

  maxOriginFetches: 6,
  originLeadMs: 150,
  smallResourceBytes: 16 * KIB,
  assignmentBlockBytes: 1 * MIB,
  backupAfterMs: 3 * second,
};
