import type { PeerId } from "../base/ids.ts";
import { GuardedTracker } from "../client/admission/guarded-tracker.ts";
import { Tokens } from "../client/admission/tokens.ts";
import type { EngineEvent } from "../engine/io.ts";
import type { Tracker, TrackerEvents } from "../engine/ports.ts";
import { createIdentity } from "../platform/crypto.ts";
import { hasGzip } from "../platform/gzip.ts";
import type { NodePlatform } from "../platform/node/peer-platform.ts";
import { syncSha256 } from "../platform/node/sha256.ts";
import type { TrackerClientOptions } from "../platform/tracker/client.ts";
import { Discovery, type OpenTracker } from "../platform/tracker/discovery.ts";
import type { UdpListener } from "../platform/webrtc-direct/listener.ts";
import { SwarmSession, type SwarmSessionParts } from "../runtime/swarm-session.ts";
import type { NamedFile } from "../serverless/files.ts";
import { openSuperPeer } from "../serverless/super-peer.ts";
import { type SwarmOptions, watchToken } from "./node-client.ts";
import { type Output, problemEvent, reportStopped } from "./output.ts";
import type { Listening } from "./seed-listening.ts";
import { stopOnSignal } from "./signals.ts";

/** How a seeder meets viewers. */
export interface SeedNetwork {
  readonly swarm: SwarmOptions;
  /** There is one of these two, or both. */
  readonly signal: string | undefined;
  readonly listening: Listening | undefined;
}

interface SeedPeerParts
  extends SeedNetwork,
    Pick<SwarmSessionParts, "options" | "pieces" | "origin">,
    Pick<TrackerClientOptions, "onManifestService"> {
  readonly platform: NodePlatform;
  readonly output: Output;
  readonly listener: UdpListener | undefined;
  /** What searches of the overlay may find. */
  readonly files?: readonly NamedFile[];
  /** Set if only viewers whose token allows the title are served. */
  readonly titleOf?: ConstructorParameters<typeof GuardedTracker>[0]["titleOf"] | undefined;
  /** Announces as complete, which a live content never is, so that the server lists this peer first and viewers dial it first. */
  readonly isSource?: boolean;
  /** Connects only with peers that reach it without NAT traversal. */
  readonly isLocal?: boolean;
  readonly onEvent?: (event: EngineEvent) => void;
  readonly onWantFailed?: (want: number) => void;
}

export interface SeedPeer {
  readonly session: SwarmSession;
  /** Serves viewers until SIGINT or SIGTERM. @throws RivuletError `guard-unavailable`, or what `work` rejects with. */
  run(work?: Promise<void>): Promise<void>;
}

/** The peer of `rivulet seed`, for a folder or a live stream: its connections, and what it reports about them. */
export async function openSeedPeer(parts: SeedPeerParts): Promise<SeedPeer> {
  const { platform, swarm, signal, listener, files = [], titleOf, onManifestService } = parts;
  const { report } = parts.output;
  const self = await createIdentity(platform.hasher, platform.randomBytes);
  const { iceServers, iceTransportPolicy, uploadBytesPerSecond } = swarm;
  let tracker: Tracker | undefined;
  const open = (events: TrackerEvents, token = swarm.token) => {
    tracker = platform.tracker({
      url: signal ?? "",
      token,
      isSeeder: true,
      ...self,
      events,
      ...(onManifestService && { onManifestService }),
    });
    return tracker;
  };
  // After a refusal the next attempt would come only in a minute or two.
  watchToken(swarm, () => tracker?.check?.());
  const isConnected = (peer: PeerId) => session.peers().some((connected) => connected.peer === peer);
  const server: OpenTracker = (given) => {
    const events = reporting(given, { signal, platform, report });
    if (!titleOf) return open(events);
    return new GuardedTracker(
      {
        open,
        isConnected,
        tokens: new Tokens(swarm.token),
        sha256: platform.hasher,
        titleOf,
        admit: (peer, contents) => session.input({ type: "admitted", peer, contents }),
      },
      events,
    );
  };
  const transport = parts.isLocal
    ? platform.localTransport()
    : platform.transport({ iceServers, iceTransportPolicy });
  const superPeer =
    listener &&
    openSuperPeer({
      listener,
      platform,
      transport,
      peer: self.peer,
      isConnected,
      server: signal ? server : undefined,
      files,
    });
  let uploadedBytes = 0;
  const { stopped, stop } = stopOnSignal();
  let failure: unknown;
  const fail = (error: unknown) => {
    failure ??= error;
    stop();
  };
  const reportViewers = (sentence?: string) =>
    report({ type: "viewers", connected: session.peers().length, uploadedBytes }, sentence);
  const signaling = new Discovery(superPeer?.tracker ?? server);
  const announce = signaling.announce.bind(signaling);
  if (parts.isSource)
    signaling.announce = (content, fields) => announce(content, { ...fields, complete: true });
  const session: SwarmSession = new SwarmSession({
    self,
    options: { ...parts.options, uploadBytesPerSecond, gzip: hasGzip(), guarded: titleOf !== undefined },
    now: platform.now,
    random: platform.random,
    hash: syncSha256,
    randomBytes: platform.randomBytes,
    transport: superPeer?.transport ?? transport,
    signaling,
    pieces: parts.pieces,
    origin: parts.origin,
    onEvent: (event) => {
      if (event.type === "uploaded") uploadedBytes += event.bytes;
      if (event.type === "peer-connected") reportViewers(`Connected: ${session.peers().length} viewer(s).`);
      if (event.type === "peer-disconnected") reportViewers();
      parts.onEvent?.(event);
    },
    onWantFailed: parts.onWantFailed,
    onTracker: () => undefined,
    onRefused: (error) =>
      error.code === "guard-unavailable" ? fail(error) : report(problemEvent(error), error.message),
  });
  return {
    session,
    async run(work) {
      work?.catch(fail);
      await stopped;
      session.close();
      if (failure) throw failure;
      reportStopped(parts.output, uploadedBytes);
    },
  };
}

/** Also reports the signaling server's state, which the session cannot tell from the overlay's. */
function reporting(
  events: TrackerEvents,
  { signal, platform, report }: Pick<SeedPeerParts, "signal" | "platform"> & Pick<Output, "report">,
): TrackerEvents {
  return {
    ...events,
    onUp() {
      events.onUp();
      report({ type: "signaling", state: "up" }, `The signaling server ${signal} knows this peer.`);
      // The signaling server may name TURN servers, so their absence is only certain now.
      const { relayFailure: message } = platform;
      if (message) report(problemEvent({ code: "connection-failed", message }), message);
    },
    onDown() {
      events.onDown();
      const reason = platform.signalingFailure ?? "it does not respond";
      report(
        { type: "signaling", state: "down" },
        `The signaling server cannot be reached: ${reason}. Retrying.`,
      );
    },
  };
}
