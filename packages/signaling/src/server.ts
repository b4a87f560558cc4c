import type { SitePolicy } from "@rivulet/sdk/protocol";
import { Admission } from "./admission/admission.ts";
import { UnknownProxyDetector } from "./admission/client-address.ts";
import type { LimitScale } from "./admission/rate-limits.ts";
import { type TokenVerifier, tokenVerifier } from "./admission/tokens.ts";
import type { ConnectBackplane } from "./cluster/backplane.ts";
import { Cluster } from "./cluster/cluster.ts";
import type { ClusterSwarms } from "./cluster/own-swarms.ts";
import { ClusterRunner } from "./cluster/runner.ts";
import { rivuletNews, SharedSwarms, webTorrentSwarm } from "./cluster/shared-swarms.ts";
import { type SignalingOptions, signalingOptions } from "./config/assemble.ts";
import { siteOf } from "./config/page-origin.ts";
import { SignalingService } from "./connections.ts";
import { ClientSockets } from "./http/client-sockets.ts";
import { SignalingListener } from "./http/listener.ts";
import { OperatorToken } from "./http/operator-token.ts";
import { type ManifestEndpoint, NO_MANIFESTS, pathsOf, Routes } from "./http/routes.ts";
import { WebSockets } from "./http/websocket-server.ts";
import { Counts, type ServerStats } from "./monitoring/counts.ts";
import type { Condition } from "./monitoring/health.ts";
import type { Logger } from "./monitoring/logger.ts";
import { Metrics } from "./monitoring/metrics.ts";
import { type SignalingStats, summaryOf } from "./monitoring/stats.ts";
import type { AudienceStatus, Selection } from "./monitoring/status.ts";
import type { Outgoing } from "./outgoing.ts";
import { type ClusterPort, NO_CLUSTER, nodeRuntime, type Runtime } from "./ports.ts";
import { Directory } from "./rivulet/directory.ts";
import { GuardedSwarms } from "./rivulet/guarded-swarms.ts";
import { RivuletHandler } from "./rivulet/handler.ts";
import { checkIceOptions, IceServerIssuer } from "./rivulet/ice-servers.ts";
import { Introductions } from "./rivulet/introductions.ts";
import { rankedPeers } from "./rivulet/peer-selection.ts";
import { PolicyEnforcer } from "./rivulet/policy-enforcer.ts";
import { runPolicies } from "./rivulet/policy-runner.ts";
import { Sessions } from "./rivulet/sessions.ts";
import { Codes } from "./services/codes/service.ts";
import { defaultStoreFolder } from "./services/manifests/digest-store.ts";
import { ManifestService } from "./services/manifests/service.ts";
import { serviceInfoOf } from "./services/manifests/service-info.ts";
import type { SitePolicies } from "./services/policy/policy-table.ts";
import { Policies } from "./services/policy/service.ts";
import { Audience } from "./services/reports/audience.ts";
import { AudienceExchange } from "./services/reports/exchange.ts";
import { audienceMetrics, publicAudienceMetrics } from "./services/reports/metrics.ts";
import { SiteGroups } from "./services/site-groups/service.ts";
import { StatusEndpoint } from "./services/status/service.ts";
import type { StunListener } from "./services/stun/listener.ts";
import { PublicHosts } from "./services/stun/public-host.ts";
import { checkStunPorts, StunServer } from "./services/stun/service.ts";
import { WebTorrentHandler } from "./webtorrent/handler.ts";
import { OfferCarrier, RemoteMembers, swarmNews } from "./webtorrent/offers.ts";
import { Identities } from "./webtorrent/peers.ts";
import { Swarms } from "./webtorrent/swarms.ts";

export interface SignalingServer {
  /** Where clients connect, such as `ws://127.0.0.1:8787`. */
  readonly url: string;
  readonly port: number;
  /** The UDP port of the built-in STUN server; undefined without the option `stunPort`. */
  readonly stunPort?: number | undefined;
  /** Its second port; undefined without the option `stunAltPort`. */
  readonly stunAltPort?: number | undefined;
  /** Disconnects all clients immediately, and resolves when they are gone, after `closeTimeoutMs` at the latest. */
  close(): Promise<void>;
  /** Like `close`, but disconnects clients gradually, over `drainMs`. */
  drain(): Promise<void>;
  /** Reloads the TLS certificate. When it cannot be used, the old one stays, and the log says why. */
  reloadCertificate(): void;
  /** Reads `policyFile` now. False when there is none, or it cannot be used: the old policy stays, and the log says why. */
  reloadPolicy(): Promise<boolean>;
  /** The same for `siteGroupsFile`. */
  reloadSiteGroups(): Promise<boolean>;
  /**
   * Replaces the policies of all sites in this process, until `policyFile` changes or is reloaded.
   * @throws RivuletError `bad-option`, naming the field; nothing changes then.
   */
  setPolicies(policies: SitePolicies): void;
  /** The policy in force for pages of this origin. */
  policyOf(origin: string): SitePolicy;
  stats(): SignalingStats;
  /** What pages have reported to all processes. Without a selection: all sites in the last hour. */
  status(selection?: Selection): Promise<AudienceStatus>;
}

/**
 * Starts a signaling server; resolves when it listens. `connect` links it to other processes that share its swarms, in
 * place of the option `redisUrl`.
 * @throws RivuletError `bad-option`, or `connection-failed` when a port cannot be listened on.
 */
export async function startSignalingServer(
  given: Partial<SignalingOptions> = {},
  replaced: Partial<Runtime> = {},
  connect?: ConnectBackplane,
): Promise<SignalingServer> {
  const options = signalingOptions(given);
  checkIceOptions(options);
  checkStunPorts(options);
  const runtime = { ...nodeRuntime(options.logLevel), ...replaced };
  const policies = await Policies.open(options, runtime.logger);
  const siteGroups = new SiteGroups(options, runtime.logger);
  await siteGroups.file.open();
  const tokens = await tokenVerifier(options, {
    epochNow: runtime.epochNow,
    onKeysUnreachable: (error) =>
      runtime.logger.warn({ error }, "The JWKS for verifying tokens is unavailable."),
  });
  const manifests = await manifestEndpoint(options, runtime.logger, { tokens, scaleOf: siteGroups.scaleOf });
  const { listener, stun, runner, exchange, stats, status, stopPolicies } = createParts({
    options,
    runtime,
    tokens,
    policies,
    siteGroups,
    manifests,
    connect: connect ?? (await redisOf(options)),
  });
  runner?.start();
  const stopOthers = () => Promise.all([stopPolicies(), runner?.stop(), manifests.close(), stun.close()]);
  // STUN first: the first client is told its port.
  const listen = async () => {
    await stun.listen();
    return listener.listen();
  };
  const port = await listen().catch(async (error: unknown) => {
    await stopOthers();
    throw error;
  });
  reportMissingStun(options, runtime.logger);
  const host = options.host.includes(":") ? `[${options.host}]` : options.host;
  const stop = async (how: "close" | "drain") => {
    exchange.retire();
    await listener[how]();
    await exchange.handOver();
    await stopOthers();
  };
  return {
    url: `${listener.isSecure ? "wss" : "ws"}://${host}:${port}`,
    port,
    stunPort: stun.main?.port,
    stunAltPort: stun.alt?.port,
    close: () => stop("close"),
    drain: () => stop("drain"),
    reloadCertificate: () => listener.reloadCertificate(),
    reloadPolicy: () => policies.reload(),
    reloadSiteGroups: () => siteGroups.file.reload(),
    setPolicies: (given) => policies.set(given),
    policyOf: (origin) => policies.policyOf(siteOf(origin)),
    stats,
    status,
  };
}

/** A TURN server tells clients their public addresses too. */
function reportMissingStun(options: SignalingOptions, logger: Logger): void {
  const { stunPort, stunUrls, turnUrls, host, trustProxy, allowOrigins } = options;
  if (stunPort !== undefined || stunUrls.length + turnUrls.length > 0) return;
  // On a developer's machine nobody is behind a NAT.
  const isLocal = /^(127\.|::1$|localhost$)/.test(host) && trustProxy.length + allowOrigins.length === 0;
  logger[isLocal ? "info" : "warn"](
    {},
    "No STUN server is set: peers behind different NATs cannot connect, unless their pages set iceServers. " +
      "Add --stun-port 3478 and open that UDP port, or set --stun-urls.",
  );
}

async function manifestEndpoint(
  options: SignalingOptions,
  logger: Logger,
  access: { readonly tokens: TokenVerifier; readonly scaleOf: LimitScale },
): Promise<ManifestEndpoint> {
  const { origins, originMap, allowOrigins: pageOrigins } = options;
  if (origins.length + originMap.length === 0) return NO_MANIFESTS;
  const warn = (line: string) => logger.warn({}, line);
  if (!serviceInfoOf(options))
    warn(
      "--origins, --manifest-exclude, --manifest-ignore-query and --manifest-ignore-path are too long to be sent to pages, " +
        "so players do not find the manifest service by themselves. Shorten these lists.",
    );
  const storeFolder = defaultStoreFolder(process);
  return ManifestService.open({ origins, originMap, storeFolder, pageOrigins, options, warn, ...access });
}

/** Loading the Redis client takes half of the server's start. */
async function redisOf(options: SignalingOptions): Promise<ConnectBackplane | undefined> {
  const { redisUrl: url, redisSentinelUrl: sentinelUrl, redisPrefix: prefix } = options;
  if (url === undefined) return undefined;
  const { RedisBackplane } = await import("./cluster/redis.ts");
  return (events) => new RedisBackplane({ url, sentinelUrl, prefix }, events);
}

interface ServerSetup {
  readonly options: SignalingOptions;
  readonly runtime: Runtime;
  readonly tokens: TokenVerifier;
  readonly policies: Policies;
  readonly siteGroups: SiteGroups;
  readonly manifests: ManifestEndpoint;
  /** Undefined: this process is the only one. */
  readonly connect: ConnectBackplane | undefined;
}

/** Creates all parts of the server, and gives each what it needs. */
function createParts({ options, runtime, tokens, policies, siteGroups, manifests, connect }: ServerSetup) {
  const { scaleOf } = siteGroups;
  const { logger, now, processId } = runtime;
  const counts = new Counts();
  const clients = new ClientSockets(counts, logger);
  const admission = new Admission(options, scaleOf);
  const cluster =
    connect &&
    new Cluster(
      { id: processId, prefix: options.redisPrefix },
      guarded(() => sharedSwarms, logger),
    );
  const stun = new StunServer({ options, runtime, counts, scaleOf, isClustered: !!cluster });
  const ownStun = options.stunUrls.length === 0 ? stun.main : undefined;
  const hosts = ownStun && new PublicHosts(options.trustProxy, logger);
  const parts = { options, runtime, counts, policies, siteGroups, cluster: cluster ?? NO_CLUSTER };
  const rivulet = createRivulet(parts, ownStun, stun.alt);
  const webTorrent = createWebTorrent(parts);
  const sharedSwarms = new SharedSwarms({
    directory: rivulet.directory,
    introductions: rivulet.introductions,
    guarded: rivulet.guarded,
    codes: rivulet.codes,
    handler: rivulet.handler,
    remoteMembers: webTorrent.remoteMembers,
  });
  const service = new SignalingService({
    options,
    protocols: { rivulet: rivulet.handler, webtorrent: webTorrent.handler },
    admission,
    counts,
  });
  const readStats = (): ServerStats => ({
    counts,
    connections: { rivulet: service.countOf("rivulet"), webtorrent: service.countOf("webtorrent") },
    maxConnections: options.maxConnections,
    peers: rivulet.sessions.peers + webTorrent.identities.size,
    swarms: { rivulet: rivulet.directory.swarms, webtorrent: webTorrent.swarms.size },
    members: { rivulet: rivulet.directory.members, webtorrent: webTorrent.swarms.members },
    draining: listener.phase === "draining",
    stunAddresses: stun.addressCount,
    isPolicyFileValid: options.policyFile === undefined ? undefined : policies.problem === undefined,
    isSiteGroupsFileValid:
      options.siteGroupsFile === undefined ? undefined : siteGroups.file.problem === undefined,
    siteGroupPeers: () => siteGroups.count(rivulet.sessions.deliverers()),
    manifests: manifests.stats(),
    cluster: cluster && clusterStats(cluster),
  });
  const startedAt = now();
  const stats = () => summaryOf(readStats(), now() - startedAt);
  const { audience } = rivulet;
  const exchange = new AudienceExchange({
    audience,
    runtime,
    prefix: options.redisPrefix,
    others: () => cluster?.others() ?? 0,
  });
  const status = (selection: Selection = { period: "hour" }) => exchange.status(selection);
  const condition = (): Condition => ({
    phase: listener.phase,
    connections: admission.connections,
    maxConnections: options.maxConnections,
    backplane: cluster ? (cluster.stats().isUp ? "up" : "down") : "none",
  });
  const proxyDetector = new UnknownProxyDetector((proxy) =>
    logger.warn(
      { proxy },
      "Clients seem to come through an untrusted proxy: they count as one address and share its limits. " +
        "If it is yours, add it to --trust-proxy and make it send X-Forwarded-For.",
    ),
  );
  const paths = pathsOf(options);
  const webSockets = new WebSockets({
    options,
    runtime,
    service,
    clients,
    admission,
    proxyDetector,
    hostOf: hosts && (({ socket, headers }) => hosts.of(socket.remoteAddress, headers)),
    tokens,
    counts,
    paths,
    afterTurn: () => runner?.turn(),
  });
  const routes = new Routes({
    options,
    condition,
    stats,
    paths,
    metrics: new Metrics(
      readStats,
      options.metricsToken === undefined
        ? publicAudienceMetrics(() => audience.counters(), now)
        : () => audienceMetrics(audience.counters(), false),
    ),
    status: new StatusEndpoint({
      status,
      policyError: () => policies.problem,
      service: () => manifests.status(),
    }),
    operatorToken: new OperatorToken(options.metricsToken, now),
    manifests,
    addressOf: ({ socket, headers }) => admission.arrivalOf(socket.remoteAddress, headers).address,
  });
  const listener = new SignalingListener({
    options,
    runtime,
    service,
    admission,
    webSockets,
    routes,
    clients,
  });
  const runner =
    connect &&
    cluster &&
    new ClusterRunner({
      cluster,
      connect: exchange.tap(connect),
      now,
      deliver: (outgoing) => clients.deliver(outgoing),
      onBackplane: (error) => {
        if (error)
          logger.warn(
            { error },
            "The other processes are out of reach; swarms continue with this process's peers only.",
          );
        else logger.info({}, "The other processes are within reach.");
      },
    });
  const stopPolicies = runPolicies({
    policies,
    siteGroups,
    enforcer: rivulet.enforcer,
    deliver: (outgoing) => webSockets.deliver(outgoing),
  });
  return { listener, stun, runner, exchange, stats, status, stopPolicies };
}

/**
 * The swarms for a cluster that is created before them, as they need it too. An exception over a message of another
 * process is logged, and harms nobody here.
 */
function guarded(swarms: () => ClusterSwarms, logger: Logger): ClusterSwarms {
  const attempt = (decide: () => Outgoing[]): Outgoing[] => {
    try {
      return decide();
    } catch (error) {
      logger.error({ error }, "Failed to handle a cluster message.");
      return [];
    }
  };
  return {
    entries: (swarm, now) => swarms().entries(swarm, now),
    put: (member) => attempt(() => swarms().put(member)),
    gone: (home, swarm, peer) => swarms().gone(home, swarm, peer),
    lost: (home) => swarms().lost(home),
    carried: (home, payload, now) => attempt(() => swarms().carried(home, payload, now)),
  };
}

function clusterStats(cluster: Cluster): NonNullable<ServerStats["cluster"]> {
  const { isUp, processes, received, published } = cluster.stats();
  return { processes: processes + 1, up: isUp, messagesIn: received, messagesOut: published };
}

interface ProtocolParts {
  readonly options: SignalingOptions;
  readonly runtime: Runtime;
  readonly counts: Counts;
  readonly policies: Policies;
  readonly siteGroups: SiteGroups;
  readonly cluster: ClusterPort;
}

/** Rivulet's own protocol, with everything that it stores. */
export function createRivulet(
  { options, runtime, counts, policies, siteGroups, cluster }: ProtocolParts,
  ownStun?: Pick<StunListener, "port">,
  altStun?: Pick<StunListener, "port">,
) {
  const { random, peerOfSecret } = runtime;
  const choose = rankedPeers({
    random,
    randomShare: options.randomPeersPercent / 100,
    hasRelay: options.turnUrls.length > 0,
  });
  const directory = new Directory(options, choose, rivuletNews(cluster));
  const sessions = new Sessions();
  const enforcer = new PolicyEnforcer({ options, policies, siteGroups, directory, now: runtime.now });
  const introductions = new Introductions({ directory, sessions, enforcer, cluster, counts });
  const guardedSwarms = new GuardedSwarms({ directory, sessions, cluster, epochNow: runtime.epochNow });
  const codes = new Codes({ options, cluster, counts, random, scaleOf: siteGroups.scaleOf });
  const ice = new IceServerIssuer({ options, runtime, counts, ownStun, altStun });
  const manifests = serviceInfoOf(options);
  const audience = new Audience({
    options,
    runtime,
    policyOf: (site) => policies.policyOf(site),
    scaleOf: siteGroups.scaleOf,
  });
  const parts = {
    options,
    audience,
    directory,
    sessions,
    introductions,
    guarded: guardedSwarms,
    codes,
    enforcer,
    siteGroups,
    ice,
    counts,
    peerOfSecret,
    manifests,
  };
  return {
    audience,
    directory,
    sessions,
    introductions,
    enforcer,
    guarded: guardedSwarms,
    codes,
    handler: new RivuletHandler(parts),
  };
}

/** The WebTorrent tracker protocol, with everything that it stores. */
export function createWebTorrent({ options, runtime, counts, cluster }: ProtocolParts) {
  const identities = new Identities();
  const swarms = new Swarms(options, swarmNews(cluster, webTorrentSwarm));
  const offers = new OfferCarrier({ identities, swarms, cluster, counts });
  const { random } = runtime;
  const handler = new WebTorrentHandler({ options, identities, swarms, offers, counts, random });
  return { identities, swarms, remoteMembers: new RemoteMembers({ swarms, offers }), handler };
}
