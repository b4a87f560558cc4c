import { KIB, MIB } from "../base/bytes.ts";
import { minute, second } from "../base/time.ts";
import { CHUNK_BYTES } from "../content/limits.ts";

/** The engine's limits and timeouts. Sizes are in bytes, and durations in milliseconds. */
export interface EngineOptions {
  // connections
  /** Maximum open peer connections, incoming and outgoing together. */
  readonly maxConnections: number;
  /** With fewer connections than this, the engine dials candidates and announces for more. */
  readonly targetConnections: number;
  /** Maximum concurrent dials. */
  readonly maxDials: number;
  /** A dial fails after this time. */
  readonly dialTimeoutMs: number;
  /** The minimum time that files wait for a dialled peer's SDP answer, and then for the connection. */
  readonly minConnectTimeoutMs: number;
  /** An earlier page in this browser reached no peer. Nothing waits for discovery until a connection succeeds. */
  readonly peersUnreachable: boolean;
  /**
   * Backoff before redialling a peer that was unreachable or has left. If a connection ended for another reason, the
   * backoff counts from when it was opened.
   */
  readonly redialAfterMs: number;
  /** An idle connection is pinged within this time, and closed after twice this time. */
  readonly pingAfterMs: number;
  /** Only `admitted` peers get anything, and only the tracker, which authenticates peer ids, relays signaling. */
  readonly guarded: boolean;
  /** A file is uploaded only once the page has allowed it; see handlers/file-checks.ts. */
  readonly checksFiles: boolean;
  /** It fetches each live segment that its peers play, and offers those to private contents too. */
  readonly seedsLive: boolean;
  /** Minor offences, such as invalid requests or unrequested chunks, before a peer is banned. */
  readonly maxStrikes: number;
  /** How long a banned peer stays banned. */
  readonly banMs: number;
  /** Maximum contents that a peer may open on one connection. */
  readonly maxContentsPerPeer: number;

  // the tracker and gossip
  /** How many peers an announce requests. */
  readonly announceWant: number;
  /** The discovery timeout for the tracker's response to an announce or a hello. */
  readonly announceTimeoutMs: number;
  /** An incomplete peer without connections announces at this interval, if the tracker's is longer. At least 5 s. */
  readonly announceAloneMs: number;
  /** Whether peers gossip the set of origin fetchers. Useless without an origin. */
  readonly gossip: boolean;
  /** Minimum interval of peer exchange frames to one peer (BEP 11: a minute). */
  readonly exchangeEveryMs: number;
  /** Interval at which neighbours are sent the origin fetchers. */
  readonly rosterEveryMs: number;
  /** Minimum interval of `have` frames to one peer. */
  readonly haveEveryMs: number;
  /** Send `have` even to peers that have the piece. A sender may be waiting until another peer has all its pieces. */
  readonly sendHavesToHolders: boolean;

  // read-ahead and scheduling
  /** The maximum read-ahead window: how far a want is fetched beyond what the page has read. */
  readonly windowBytes: number;
  /**
   * The initial read-ahead window; larger if the first byte is due late. It grows by one byte for each byte read. In a
   * flash crowd everyone needs the next bytes first, so uplinks must not carry what is due in a minute.
   */
  readonly firstWindowBytes: number;
  /** Maximum data held before verification. Above it, no new piece is requested from peers. */
  readonly maxUnverifiedBytes: number;
  /** Among equally ranked pieces, runs of this length are requested in order, so that a seeder reads sequentially. */
  readonly runPieces: number;
  /** Frequent minor inputs, such as chunks and `have` frames, trigger a new plan at most this often. */
  readonly planEveryMs: number;

  // requests to peers
  /**
   * The maximum request size. Browsers carry 64 KiB in one message, and gain nothing from more. Other transports and
   * simulations may use more: peers serve any length that fits their frames.
   */
  readonly chunkBytes: number;
  /** The size of requests on new and slow connections; it doubles up to `chunkBytes`. */
  readonly minChunkBytes: number;
  /** Minimum request window per peer, in chunks, so that the channel does not idle. */
  readonly minPipeline: number;
  /** Maximum chunk requests in flight per peer. */
  readonly maxPipeline: number;
  /** Target queueing delay on the path from a peer; see `RequestWindow`. */
  readonly queueTargetMs: number;
  /** A peer with pending requests that sends no chunk for this long is snubbed: its requests go to others. */
  readonly snubAfterMs: number;
  /** After this long without a pending request, we also request pieces that a seeder did not suggest. */
  readonly idleAfterMs: number;

  // uploads
  /** How many peers are unchoked at a time. */
  readonly uploadSlots: number;
  /** Interval of the choke rounds (BEP 3: 10 s). */
  readonly chokeEveryMs: number;
  /** How often the optimistic unchoke rotates (BEP 3: 30 s). */
  readonly optimisticEveryMs: number;
  /** How much a peer may download before it can count as a free rider. */
  readonly newcomerBytes: number;
  /** How long after its first unchoke a peer can first count as a free rider. */
  readonly newcomerMs: number;
  /** Maximum queued requests per peer; further ones are rejected as `busy`. */
  readonly maxQueuedUploads: number;
  /** Starvation limit: a peer that has waited this long is served before those that requested rarer pieces. */
  readonly uploadTurnMs: number;
  /** A request that has waited this long behind rarer pieces is rejected, so that the peer requests it elsewhere. */
  readonly shedAfterMs: number;
  /** Maximum concurrent store reads for uploads. */
  readonly maxReads: number;
  /** Maximum concurrent store reads for one peer: enough to keep its channel busy. */
  readonly maxReadsPerPeer: number;
  /** Rate limit for all uploads together. With `Infinity`, only the uplink limits them. */
  readonly uploadBytesPerSecond: number;
  /** After this many bytes nothing more is uploaded. */
  readonly maxUploadBytes: number;
  /** Uploads pause at this multiple of the pieces that we have had. */
  readonly maxUploadRatio: number;
  /** Whether the runner can compress and inflate chunks. Upload limits count compressed bytes. */
  readonly gzip: boolean;
  /** Burst size of the upload token bucket; at least one chunk. */
  readonly uploadBurstBytes: number;
  /** An uplink at least this fast is not paced: its queue delays other traffic by milliseconds only. With 0, none is. */
  readonly uplinkFreeBytesPerSecond: number;
  /** A seeder suggests as many pieces ahead as it can upload in this time. */
  readonly suggestAheadMs: number;
  /** How long a suggested piece is reserved for one peer. */
  readonly suggestionMs: number;

  // the origin
  /** Maximum concurrent origin requests. */
  readonly maxOriginFetches: number;
  /** The minimum lead: how long before a piece's deadline its origin request starts. A slow origin gets more. */
  readonly originLeadMs: number;
  /** Resources up to this size always come from the origin: a round trip to a peer would cost more than it saves. */
  readonly smallResourceBytes: number;
  /** Origin assignment divides resources into blocks of this size, so that range requests are few and long. */
  readonly assignmentBlockBytes: number;
  /**
   * An idle peer takes over blocks that are assigned to others: the first backup after this time, the second
   * after twice this time, and so on.
   */
  readonly backupAfterMs: number;
}

// The page's script needs these two defaults without the others.
export const ANNOUNCE_TIMEOUT_MS = 500;
export const SMALL_RESOURCE_BYTES = 16 * KIB;

export const ENGINE_DEFAULTS: EngineOptions = {
  maxConnections: 12,
  targetConnections: 8,
  maxDials: 6,
  dialTimeoutMs: 15 * second,
  minConnectTimeoutMs: 400,
  peersUnreachable: false,
  guarded: false,
  checksFiles: false,
  seedsLive: false,
  redialAfterMs: 30 * second,
  pingAfterMs: 10 * second,
  maxStrikes: 5,
  banMs: 20 * minute,
  maxContentsPerPeer: 64,

  announceWant: 20,
  announceTimeoutMs: ANNOUNCE_TIMEOUT_MS,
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
  snubAfterMs: 3 * second,
  idleAfterMs: second / 2,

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
  maxUploadRatio: Number.POSITIVE_INFINITY,
  gzip: false,
  uploadBurstBytes: 256 * KIB,
  uplinkFreeBytesPerSecond: 10_000_000,
  suggestAheadMs: 300,
  suggestionMs: 2 * second,

  maxOriginFetches: 6,
  originLeadMs: 150,
  smallResourceBytes: SMALL_RESOURCE_BYTES,
  assignmentBlockBytes: 1 * MIB,
  backupAfterMs: 3 * second,
};
