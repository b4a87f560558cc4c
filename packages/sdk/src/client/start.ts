import type { TrackerEvents } from "../engine/ports.ts";
import { createIdentity } from "../platform/crypto.ts";
import { within } from "../platform/timers.ts";
import { openTracker, type PausableTracker } from "../platform/tracker/discovery.ts";
import type { Logins } from "./admission/logins.ts";
import { minDiscoveryStepMs, signalingTimeoutMs, superPeerTimeoutMs } from "./deadlines.ts";
import { placeEngine } from "./engine-placement.ts";
import { loadExtension } from "./extensions/index.ts";
import type { Ipfs } from "./extensions/ipfs/index.ts";
import type { PageNetwork } from "./extensions/overlay/index.ts";
import { ManifestSources } from "./manifest/manifest-sources.ts";
import { Guard } from "./plugins/admission/index.ts";
import { natTracker } from "./plugins/nat/index.ts";
import { PageNat } from "./plugins/nat/page-nat.ts";
import { PolicyTracker } from "./plugins/policy/index.ts";
import { PagePolicy } from "./plugins/policy/page-policy.ts";
import { watchReachability } from "./plugins/reachability/index.ts";
import { DialCounts } from "./plugins/reports/index.ts";
import { Reporter } from "./reporter.ts";
import { Session } from "./session.ts";
import type { SessionParts } from "./session-parts.ts";
import { ServiceOffer } from "./streams/service-offer.ts";

interface Attempt {
  /** Aborts when Rivulet is destroyed, which closes the session. */
  readonly signal: AbortSignal;
  /** The manifest's cache mode, if it did not load before. */
  readonly retry: RequestCache | undefined;
}

/**
 * Loads the manifest while the signaling server is dialled and the store opens, then starts the engine.
 * @throws RivuletError when the manifest cannot be used or the browser lacks what is needed.
 */
export async function startSession(
  parts: Pick<
    SessionParts,
    "options" | "environment" | "emitter" | "debug" | "problem" | "quality" | "account"
  > & {
    readonly logins: Logins;
  },
  ipfs: () => Promise<Ipfs>,
  { signal, retry }: Attempt,
): Promise<Session> {
  const { options, environment, problem } = parts;
  const { extension = loadExtension } = environment;
  const hasher = environment.hasher();
  const conditions = environment.conditions(options);
  const iceTransportPolicy = conditions.relayOnly ? "relay" : options.iceTransportPolicy;
  // Nothing is stored for a visitor who has refused peers.
  const remembers =
    options.signal && options.store === "indexeddb" && !conditions.because.includes("globalPrivacyControl");
  const nat = new PageNat({
    probe: iceTransportPolicy === "relay" ? undefined : environment.probeNat,
    storage: remembers ? environment.natStorage : undefined,
    hasOwnServers: options.iceServers.length > 0,
    debug: parts.debug,
  });
  // Before anything is fetched: this throws in a browser without WebRTC.
  const transport = environment.transport({
    ...options,
    iceTransportPolicy,
    isBehindCone: () => nat.kind === "cone",
  });
  const guard = options.authHeaders && new Guard({ ...parts, fetch: environment.fetch });
  const sources = new ManifestSources({ options, environment, guard, hasher, ipfs });
  const startedAt = environment.now();
  const loading = options.manifest ? sources.load(options.manifest, retry) : Promise.resolve(undefined);
  const loadingMs = loading.then(
    () => environment.now() - startedAt,
    () => 0,
  );
  if (retry) {
    // A retry that fails costs neither a signaling connection nor a worker.
    await loading;
    signal.throwIfAborted();
  }
  const placement = placeEngine({ options, environment, problem, transport, hasher });
  let signaling: PausableTracker | undefined;
  let session: Session | undefined;
  try {
    const { peer, secret } = environment.identity ?? (await createIdentity(hasher, environment.randomBytes));
    const { signal: url } = options;
    const offer = new ServiceOffer();
    if (!url) offer.expectNone();
    const open = (events: TrackerEvents, token = options.token) =>
      environment.tracker({
        url,
        token,
        peer,
        secret,
        events: dials.watch(events),
        onNatProbeUrls: (urls) => nat.useUrls(urls),
        onManifestService: (info) => offer.welcomed(info),
        onReportChannel: (channel) => reporter.welcomed(channel),
      });
    const policy = new PagePolicy(
      environment.random,
      remembers ? environment.policyStorage : undefined,
      environment.cohort,
    );
    const reporter = new Reporter({ ...parts, now: environment.now, policy });
    const dials = new DialCounts(parts.account, environment.now);
    policy.onChange(() => policy.connects || dials.cancelled());
    const guarded = (events: TrackerEvents) => guard?.tracker(open, events) ?? open(events);
    const withNat = (events: TrackerEvents) => natTracker({ nat, policy, open: guarded }, events);
    const server = (events: TrackerEvents) =>
      new PolicyTracker({ policy, open: withNat, now: environment.now }, events);
    let loaded: PageNetwork | undefined;
    const loadNetwork = async () => {
      if (options.superPeers.length > 0)
        loaded = new (await extension("network")).PageNetwork({ ...parts, conditions, policy, peer });
      return loaded;
    };
    // The signaling server works without the overlay, whose script may be late or missing.
    const network = url ? loadNetwork().catch((error) => void problem(error)) : loadNetwork();
    await (url ? within(superPeerTimeoutMs(options), network) : network);
    signaling = openTracker(
      watchReachability(
        { ...parts, conditions, policy, nat },
        (events) => loaded?.tracker(events, server) ?? server(events),
      ),
      conditions.sharingLimit !== "no-peers",
    );
    const dialledAt = (retry ? undefined : environment.dialledAt) ?? environment.now();
    const source = await loading;
    // A manifest that the page had loaded before came from the browser's cache.
    const manifestMs = source
      ? Math.max(await loadingMs, networkMs(options.manifest))
      : Number.POSITIVE_INFINITY;
    const createEngine = await placement.ready();
    const unreachable = options.store === "indexeddb" ? environment.unreached : undefined;
    const trackerGraceMs = unreachable?.has("tracker")
      ? 0
      : Math.max(
          minDiscoveryStepMs(options),
          signalingTimeoutMs({ manifestMs, sinceDialledMs: environment.now() - dialledAt }),
        );
    signal.throwIfAborted();
    session = new Session({
      ...parts,
      extension,
      conditions,
      policy,
      nat,
      reporter,
      dials,
      sources,
      createEngine,
      peer,
      guard,
      offer,
      signaling,
      network,
      unreachable,
      trackerGraceMs,
    });
    signal.addEventListener("abort", () => void session?.close());
    if (source) await session.manifests.add(options.manifest, source);
    return session;
  } catch (error) {
    if (session) await session.close();
    else {
      signaling?.tracker.close();
      placement.close();
    }
    throw error;
  }
}

/** How long the network took for a file that the page had loaded before; 0 when the browser does not say. */
function networkMs(url: string): number {
  return globalThis.performance?.getEntriesByName?.(url).at(-1)?.duration ?? 0;
}
