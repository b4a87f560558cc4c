import { MIB } from "../../base/bytes.ts";
import { RivuletError } from "../../base/errors.ts";
import { second } from "../../base/time.ts";
import { emptyBitfield } from "../../content/bitfield.ts";
import { Geometry } from "../../content/geometry.ts";
import { HASH_BYTES, MAX_PIECES } from "../../content/limits.ts";
import type { EngineEvent } from "../../engine/io.ts";
import type { EngineOptions } from "../../engine/options.ts";
import { createIdentity } from "../../platform/crypto.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import { unreachable, untrusted } from "../../platform/secure/connection.ts";
import { Discovery } from "../../platform/tracker/discovery.ts";
import { NONCE_BYTES } from "../../protocol/handshake.ts";
import { SwarmSession, type SwarmSessionParts } from "../../runtime/swarm-session.ts";
import type { FileStream } from "../format/file-stream.ts";
import type { ShareKeys } from "./keys.ts";
import type { ManifestExchange } from "./manifest-exchange.ts";
import { RUN_PIECES } from "./pieces.ts";
import type { ShareStatus } from "./progress.ts";
import type { RemainderExchange } from "./remainder-exchange.ts";
import type { ShareSettings } from "./share.ts";
import { ShareConnection } from "./share-connection.ts";
import { StripedConnection } from "./stripes/striped-connection.ts";
import { StripeBudget } from "./stripes/upload-stripes.ts";

/** Users wait for whole files, so it does not matter which part comes first. */
const WINDOW_BYTES = 256 * MIB;

/** At this share of `uploadBytesPerSecond`, stripes have too little to gain. */
const NEAR_UPLOAD_LIMIT = 0.7;

const ENGINE_OPTIONS: Partial<EngineOptions> = {
  windowBytes: WINDOW_BYTES,
  firstWindowBytes: WINDOW_BYTES,
  /** Limits the pieces in memory that are not on disk yet. */
  maxUnverifiedBytes: 24 * MIB,
  runPieces: RUN_PIECES,
  // Users who share files want them sent. And under loss, pings on one of several striped connections would look like a full uplink.
  uplinkFreeBytesPerSecond: 0,
  // A peer that has everything waits to be dialled, so a peer that is alone has to look often.
  announceAloneMs: 5 * second,
  // The first chunk of a piece waits until the whole piece is read and checked, so several pieces are read at a time.
  maxReadsPerPeer: 24,
  maxReads: 96,
  // A sender that has lost a file is never complete, and still has to see which receivers have everything else.
  sendHavesToHolders: true,
  // Both only concern an origin, and a share has none.
  gossip: false,
  smallResourceBytes: 0,
};

/** Below `maxUnverifiedBytes`: the pieces that wait for their turn must leave room for the one that they wait for. */
const IN_ORDER_WINDOW_BYTES = 16 * MIB;

const IN_ORDER_OPTIONS: Partial<EngineOptions> = {
  windowBytes: IN_ORDER_WINDOW_BYTES,
  firstWindowBytes: IN_ORDER_WINDOW_BYTES,
  runPieces: MAX_PIECES,
};

interface ShareSwarmOptions {
  readonly settings: ShareSettings;
  readonly platform: PeerPlatform;
  readonly keys: ShareKeys;
  readonly exchange: ManifestExchange;
  readonly remainders: RemainderExchange;
  readonly pieces: SwarmSessionParts["pieces"];
  readonly status: ShareStatus;
  /** See `ReceiveOptions`. */
  readonly inOrder?: boolean | undefined;
  readonly onEvent?: (event: EngineEvent) => void;
}

/** Starts an engine that exchanges data only with peers that have proved that they know the share URL. */
export async function openShareSwarm(options: ShareSwarmOptions): Promise<SwarmSession> {
  const { settings, platform, keys, exchange, remainders, pieces, status, inOrder, onEvent } = options;
  const { signal: url, token, iceServers, iceTransportPolicy, uploadBytesPerSecond } = settings;
  const { now, random, randomBytes } = platform;
  const transport = platform.transport({ iceServers, iceTransportPolicy });
  const self = await createIdentity(platform.hasher, randomBytes);
  const hasPassword = Boolean(settings.password);
  const budget = new StripeBudget(now, () => {
    const uploaded = swarm.peers().reduce((sum, peer) => sum + peer.uploadBytesPerSecond, 0);
    return uploaded >= NEAR_UPLOAD_LIMIT * uploadBytesPerSecond;
  });
  const swarm: SwarmSession = new SwarmSession({
    self,
    options: { ...ENGINE_OPTIONS, ...(inOrder && IN_ORDER_OPTIONS), uploadBytesPerSecond },
    now,
    random,
    randomBytes,
    transport: {
      connect: ({ peer, initiator, events }) =>
        new StripedConnection({
          peer,
          events: {
            ...events,
            onFrame: (connection, bytes) => status.watchPeer(peer, () => events.onFrame(connection, bytes)),
          },
          transport,
          budget,
          now,
          isOnlySource: () =>
            swarm.peers().every((other) => other.peer === peer || other.downloadBytesPerSecond === 0),
          onStripes: (stripes) => swarm.input({ type: "striped", peer, stripes }),
          connect: (firstEvents, onStripe) =>
            new ShareConnection({
              transport,
              self: self.peer,
              peer,
              initiator,
              events: firstEvents,
              onStripe,
              content: keys.content,
              nonce: randomBytes(NONCE_BYTES),
              prove: keys.prove,
              exchange,
              remainders,
              onUnreachable: () => status.reportProblem(unreachable()),
              onUntrusted: (reason, by) =>
                status.reportProblem(
                  hasPassword && reason === "unknown" ? passwordWrong(by) : untrusted(reason),
                ),
            }),
        }),
    },
    signaling: new Discovery((events) => platform.tracker({ url, token, ...self, events })),
    pieces,
    onEvent: (event) => {
      status.onEngineEvent(event);
      onEvent?.(event);
    },
    onTracker: status.scheduleProgress,
    onRefused: status.reportProblem,
  });
  status.setSwarm(swarm, {
    hasListing: (peer) => exchange.hasListing(peer),
    isSettled: (peer) => remainders.isSettled(peer),
  });
  return swarm;
}

function passwordWrong(by: "us" | "them"): RivuletError {
  const what = by === "them" ? "The password is wrong" : "The two ends have different passwords";
  return new RivuletError("password-wrong", `${what}. Nothing was sent.`);
}

/** Opens the share as one resource: the stream of all its files. Until that is known, its id is enough to find peers. */
export function openStream(swarm: SwarmSession, { content }: ShareKeys, stream?: FileStream): void {
  const resource = stream && {
    path: "share",
    sizeBytes: stream.totalBytes,
    pieceBytes: stream.pieceBytes,
    mediaType: undefined,
    // The manifest has the hashes; the engine does not need them.
    root: new Uint8Array(HASH_BYTES),
    hashes: new Uint8Array(0),
  };
  const geometry = new Geometry(resource && { base: undefined, resources: [resource] });
  swarm.input({ type: "content-added", content, geometry, have: emptyBitfield(geometry), origin: false });
}
