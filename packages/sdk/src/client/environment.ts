import type { Random } from "../base/random.ts";
import type { Hasher, Tracker, Transport } from "../engine/ports.ts";
import { browserConditions, type ConditionPolicy, type Conditions } from "../platform/conditions.ts";
import { type Identity, webCryptoSha256 } from "../platform/crypto.ts";
import { FetchOrigin } from "../platform/origin/origin.ts";
import type { Origin } from "../platform/origin/port.ts";
import { browserPlatformWithoutHasher } from "../platform/peer-platform.ts";
import type { TrackerClientOptions } from "../platform/tracker/client.ts";
import { reuseSocket } from "../platform/tracker/connection.ts";
import { pageUrl } from "../platform/urls.ts";
import { probeNat } from "../platform/webrtc/nat-probe.ts";
import { webRtcSupported } from "../platform/webrtc/transport.ts";
import type { Account } from "./account.ts";
import { type BandwidthHistory, browserBandwidthHistory } from "./bandwidth/bandwidth-history.ts";
import type { CohortAssignment } from "./cohort.ts";
import type { LoadWorkerScript } from "./engine-worker/bundled.ts";
import type { OpenStore } from "./engine-worker/messages.ts";
import type { LoadExtension } from "./extensions/index.ts";
import { type RecentParts, storedRecentParts } from "./manifest/recent-parts.ts";
import type { CheckedOptions } from "./options.ts";
import { type PolicyStorage, storedPolicy } from "./page-storage.ts";
import type { ProbeNat } from "./plugins/nat/page-nat.ts";
import { type NatStorage, storedNat } from "./plugins/nat/stored-nat.ts";
import { storedUnused, type UnusedStorage } from "./plugins/prefetch/ledger.ts";
import type { PrefetchSite } from "./plugins/prefetch/prefetcher.ts";
import { pageQuality, type QualityReader } from "./quality/page-quality.ts";
import { type StartedWorker, startWorker } from "./start-worker.ts";
import { type StoredSegments, storedSegments } from "./streams/stored-segments.ts";
import { storedUnreachable, type Unreachable } from "./unreachable.ts";

/** What `Rivulet` needs from its page, and the adapter for each port of the engine. Tests give their own. */
export interface Environment {
  /** What relative URLs are relative to now; it may change. */
  readonly pageUrl: string;
  /** There is neither a page nor WebRTC: a server renders the page. */
  readonly isServer?: boolean;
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
  /** Undefined: nothing is remembered between pages. `rivulet-network.js` of any release reads it by this name. */
  readonly unreached?: Unreachable | undefined;
  readonly bandwidthHistory?: BandwidthHistory | undefined;
  readonly unusedPrefetches?: UnusedStorage | undefined;
  readonly prefetchSite?: PrefetchSite | undefined;
  readonly recentParts?: RecentParts | undefined;
  readonly storedSegments?: StoredSegments | undefined;
  readonly policyStorage?: PolicyStorage | undefined;
  readonly natStorage?: NatStorage | undefined;
  /** Undefined: the kind of NAT stays unknown. */
  readonly probeNat?: ProbeNat | undefined;
  /** Undefined: those that were imported with this code. */
  readonly extension?: LoadExtension | undefined;
  /** For an engine in the page. Undefined: the one that was imported with this code. */
  readonly workerScript?: LoadWorkerScript | undefined;
  /** Starts the engine's worker, by the option `engineWorker` or by default. Undefined: the engine runs in the page. */
  worker?(url: string | undefined): StartedWorker | undefined;
  /** Undefined: nothing is measured. `sizeOf`: see `MediaPage`. */
  quality?(sizeOf: (url: string) => number | undefined): QualityReader | undefined;
  conditions(policy: ConditionPolicy): Conditions;
  /** The page's own ICE servers, and those that the signaling server named last. */
  iceServers?(own: readonly RTCIceServer[]): () => RTCIceServer[];
  hasher(): Hasher;
  transport(options: CheckedOptions & { readonly isBehindCone?: () => boolean }): Transport;
  tracker(options: Omit<TrackerClientOptions, "random" | "onIceServers">): Tracker;
  /** `fetch`: in place of the page's. */
  origin(fetch?: Environment["fetch"]): Origin;
  /** Replaces the store of an engine in the page. */
  readonly store?: OpenStore;
}

/** What a browser gives. `early`: a socket to the signaling server, dialled at `dialledAt` by `performance.now()`. */
export function browserEnvironment(early?: WebSocket, dialledAt?: number): Environment {
  const fetch = globalThis.fetch.bind(globalThis);
  const sockets = early && { WebSocket: reuseSocket(early, WebSocket) };
  const { assignedIceServers, ...platform } = browserPlatformWithoutHasher(sockets);
  return {
    ...platform,
    get pageUrl() {
      return pageUrl();
    },
    isServer: pageUrl() === "" && !webRtcSupported(),
    fetch,
    dialledAt,
    unreached: storedUnreachable,
    bandwidthHistory: browserBandwidthHistory,
    unusedPrefetches: storedUnused,
    recentParts: storedRecentParts,
    storedSegments,
    policyStorage: storedPolicy,
    natStorage: storedNat,
    probeNat,
    worker: (url) => (url ? startWorker(url) : undefined),
    quality: (sizeOf) => pageQuality()?.reader(sizeOf),
    conditions: (policy) => browserConditions(policy),
    iceServers: (own) => () => [...own, ...assignedIceServers()],
    hasher: webCryptoSha256,
    origin: (given = fetch) => new FetchOrigin({ fetch: given, random: platform.random }),
  };
}
