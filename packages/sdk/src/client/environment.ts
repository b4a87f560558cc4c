import type { Random } from "../base/random.ts";
import type { Hasher, Tracker, Transport } from "../engine/ports.ts";
import { browserConditions, type ConditionPolicy, type Conditions } from "../platform/conditions.ts";
import { type Identity, mathRandom, randomBytes, webCryptoSha256 } from "../platform/crypto.ts";
import { canReadHttpCache } from "../platform/origin/http-cache.ts";
import { FetchOrigin } from "../platform/origin/origin.ts";
import type { Origin } from "../platform/origin/port.ts";
import { openSegmentIndex, type SegmentIndex } from "../platform/store/segment-index.ts";
import { TrackerClient, type TrackerClientOptions } from "../platform/tracker/client.ts";
import { reuseSocket } from "../platform/tracker/connection.ts";
import { assignedIceServers } from "../platform/tracker/ice-servers.ts";
import { pageUrl } from "../platform/urls.ts";
import type { probeNat } from "../platform/webrtc/nat-probe.ts";
import type { CreatePeer } from "../platform/webrtc/peer-connection.ts";
import { peerFactory } from "../platform/webrtc/transport.ts";
import { type BandwidthHistory, browserBandwidthHistory } from "./bandwidth/bandwidth-history.ts";
import { watchStrain } from "./cpu/watch-strain.ts";
import type { prepareEngine } from "./engine-worker/local-engine.ts";
import type { OpenStore } from "./engine-worker/messages.ts";
import { type StartedWorker, startWorker } from "./engine-worker/start-worker.ts";
import type { LoadExtension } from "./extension.ts";
import type { CheckedOptions } from "./options.ts";
import { type PageStorage, pageStorage } from "./page-storage.ts";
import type { CohortAssignment } from "./policy/cohort.ts";
import type { PrefetchSite } from "./prefetch-hints.ts";
import type { QualityReader } from "./quality/page-quality.ts";
import type { Account } from "./stats/account.ts";
import { storedUnreachable, type Unreachable } from "./unreachable.ts";

/** What `Rivulet` needs from its page, and the adapter for each port of the engine. Tests give their own. */
export interface Environment {
  /** What relative URLs are relative to now; it may change. */
  readonly pageUrl: string;
  /** An exception ends the engine, and not the page. A seeder should crash instead, so that it is restarted. */
  readonly catchesCrashes?: boolean;
  readonly fetch: (input: RequestInfo | URL, init?: RequestInit) => Promise<Response>;
  readonly now: () => number;
  readonly random: Random;
  readonly randomBytes: (length: number) => Uint8Array;
  /** When the signaling server was dialled, by `now`; undefined: it has not been. */
  readonly dialledAt?: number | undefined;
  /** What a page has begun while it waited without an engine: its `hello`, its lots and its counts. */
  readonly identity?: Identity | undefined;
  readonly cohort?: CohortAssignment | undefined;
  readonly account?: Account | undefined;
  /** Undefined: nothing is remembered between pages. */
  readonly unreached?: Unreachable | undefined;
  readonly bandwidthHistory?: BandwidthHistory | undefined;
  readonly prefetchSite?: PrefetchSite | undefined;
  readonly storage?: PageStorage | undefined;
  /** Undefined: segments are not indexed for the next page. */
  readonly segmentIndex?: SegmentIndex | undefined;
  /** Undefined: there is no HTTP cache. */
  readonly canReadHttpCache?: typeof canReadHttpCache | undefined;
  /** In place of the browser's probe. */
  readonly probeNat?: typeof probeNat | undefined;
  /** Starts the engine's worker, by the option `engineWorker` or by default. Undefined: the engine runs in the page. */
  worker?(url: string | undefined): StartedWorker | undefined;
  /** Undefined: nothing is measured. `sizeOf`: see `MediaPage`. */
  quality?(sizeOf: (url: string) => number | undefined, onChange: () => void): QualityReader | undefined;
  /** Undefined: the CPU never limits sharing. */
  readonly watchStrain?: typeof watchStrain | undefined;
  conditions(policy: ConditionPolicy): Conditions;
  /** The page's own ICE servers, and those that the signaling server named last. */
  iceServers?(own: readonly RTCIceServer[]): () => RTCIceServer[];
  hasher(): Hasher;
  /** The engine can run in a worker only with a `CreatePeer`. */
  transport(options: CheckedOptions & { readonly isBehindCone?: () => boolean }): Transport | CreatePeer;
  tracker(options: Omit<TrackerClientOptions, "random" | "onIceServers">): Tracker;
  /** `fetch`: in place of the page's. */
  origin(fetch?: Environment["fetch"]): Origin;
  /** Replaces the store of an engine in the page. */
  readonly store?: OpenStore;
}

/** The exports of `rivulet-worker.js`, with which the engine runs in the page. */
export interface WorkerScript {
  readonly prepareEngine: typeof prepareEngine;
}

/** With the scripts that a client loads on demand. */
export interface ClientEnvironment extends Environment {
  readonly extension: LoadExtension;
  workerScript(): Promise<WorkerScript>;
}

/** What a browser gives. `early`: a socket to the signaling server, dialled at `dialledAt` by `performance.now()`. */
export function browserEnvironment(
  early?: WebSocket,
  dialledAt?: number,
  fetch = globalThis.fetch.bind(globalThis),
): Environment {
  const sockets = early && { WebSocket: reuseSocket(early, WebSocket) };
  const ice = assignedIceServers();
  return {
    now: () => performance.now(),
    random: mathRandom,
    randomBytes,
    transport: (options) => peerFactory({ ...options, iceServers: ice.after(options.iceServers) }),
    tracker: (options) =>
      new TrackerClient({ ...options, ...sockets, random: mathRandom, onIceServers: ice.onIceServers }),
    get pageUrl() {
      return pageUrl();
    },
    catchesCrashes: true,
    fetch,
    dialledAt,
    unreached: storedUnreachable,
    bandwidthHistory: browserBandwidthHistory,
    storage: pageStorage,
    segmentIndex: openSegmentIndex(),
    canReadHttpCache,
    worker: (url) => (url ? startWorker(url) : undefined),
    watchStrain,
    conditions: (policy) => browserConditions(policy),
    iceServers: (own) => ice.after(own),
    hasher: webCryptoSha256,
    origin: (given = fetch) => new FetchOrigin({ fetch: given, random: mathRandom }),
  };
}
