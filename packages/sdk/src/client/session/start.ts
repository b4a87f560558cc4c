import { lastOf } from "../../base/compat.ts";
import type { TrackerEvents } from "../../engine/ports.ts";
import { throwIfAborted } from "../../platform/abort.ts";
import { createIdentity } from "../../platform/crypto.ts";
import { Discovery } from "../../platform/tracker/discovery.ts";
import { minDiscoveryStepMs, signalingTimeoutMs } from "../deadlines.ts";
import type { IpfsAccess } from "../extension.ts";
import { ServiceOffer } from "../media/service-offer.ts";
import { PageConditions } from "../policy/page-conditions.ts";
import { placeEngine } from "./engine-placement.ts";
import { ManifestSources } from "./manifest-sources.ts";
import { type Hooks, provided } from "./plugin.ts";
import { PluginHost } from "./plugin-host.ts";
import { Session } from "./session.ts";
import type { InstanceParts, SessionContext } from "./session-parts.ts";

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
  parts: InstanceParts,
  ipfs: () => Promise<IpfsAccess>,
  { signal, retry }: Attempt,
): Promise<Session> {
  const { options, environment } = parts;
  const hasher = environment.hasher();
  const conditions = new PageConditions(environment.conditions(options), parts.switches);
  const hooks: Hooks[] = [];
  // Before anything is fetched: this throws in a browser without WebRTC.
  const transport = environment.transport({
    ...options,
    iceTransportPolicy: conditions.relayOnly ? "relay" : options.iceTransportPolicy,
    isBehindCone: () => provided(hooks, "nat")?.kind === "cone",
  });
  const { peer, secret } = environment.identity ?? (await createIdentity(hasher, environment.randomBytes));
  const offer = new ServiceOffer();
  if (!options.signal) offer.expectNone();
  const open = (events: TrackerEvents, token = options.token) =>
    environment.tracker({
      url: options.signal,
      token,
      peer,
      secret,
      events,
      onManifestService: (info, follow) => offer.welcomed(info, follow),
      onSegments: (message) => offer.tell(message),
      onNatProbeUrls: (urls) => {
        for (const hook of hooks) hook.onNatProbeUrls?.(urls);
      },
      onReportChannel: (channel) => {
        for (const hook of hooks) hook.onReportChannel?.(channel);
      },
    });
  const discovery = new Discovery((events) => guard?.tracker(open, events) ?? open(events), hooks, false);
  const storage = options.store === "indexeddb" ? environment.storage : undefined;
  const signalingStorage =
    options.signal && !conditions.because.includes("globalPrivacyControl") ? storage : undefined;
  const context: SessionContext = {
    ...parts,
    conditions,
    peer,
    offer,
    discovery,
    storage,
    signalingStorage,
  };
  throwIfAborted(signal);
  const plugins = new PluginHost(context, hooks);
  const [policy, guard] = [provided(hooks, "policy"), provided(hooks, "admission")];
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
    throwIfAborted(signal);
  }
  const placement = placeEngine({ ...parts, transport, hasher });
  let session: Session | undefined;
  try {
    await Promise.all(hooks.map((hook) => hook.beforeConnect?.({ policy })));
    discovery.allow(conditions.sharingLimit !== "no-peers");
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
    throwIfAborted(signal);
    session = new Session(
      { ...context, policy, sources, createEngine, unreachable, trackerGraceMs },
      plugins,
    );
    signal.addEventListener("abort", () => void session?.close());
    if (source) await session.manifests.add(options.manifest, source);
    return session;
  } catch (error) {
    if (session) await session.close();
    else {
      plugins.close();
      discovery.close();
      placement.close();
    }
    throw error;
  }
}

/** How long the network took for a file that the page had loaded before; 0 when the browser does not say. */
function networkMs(url: string): number {
  return lastOf(globalThis.performance?.getEntriesByName?.(url) ?? [])?.duration ?? 0;
}
