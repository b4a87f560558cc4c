import { Admission } from "./admission/admission.ts";
import type { LimitScale } from "./admission/rate-limits.ts";
import type { TokenVerifier } from "./admission/tokens.ts";
import type { ConnectBackplane } from "./cluster/backplane.ts";
import { Cluster } from "./cluster/cluster.ts";
import { ClusterRunner } from "./cluster/runner.ts";
import { SharedSwarms, type SharedSwarmsParts } from "./cluster/shared-swarms.ts";
import type { SignalingOptions } from "./config/assemble.ts";
import { Connections } from "./connections.ts";
import { ClientSockets } from "./http/client-sockets.ts";
import type { OperatorToken } from "./http/operator-token.ts";
import { Counts, type ServerStats } from "./monitoring/counts.ts";
import { NO_CLUSTER, type Runtime } from "./ports.ts";
import { Directory } from "./rivulet/directory.ts";
import { GuardedSwarms } from "./rivulet/guarded-swarms.ts";
import { RivuletHandler } from "./rivulet/handler.ts";
import { IceServerIssuer, offersTurn } from "./rivulet/ice-servers.ts";
import { Introductions } from "./rivulet/introductions.ts";
import { rankedPeers } from "./rivulet/peer-selection.ts";
import { PolicyEnforcer } from "./rivulet/policy-enforcer.ts";
import { Sessions } from "./rivulet/sessions.ts";
import { type ProtocolParts, Services } from "./service.ts";
import { WebTorrentHandler } from "./webtorrent/handler.ts";
import { OfferCarrier } from "./webtorrent/offers.ts";
import { Identities } from "./webtorrent/peers.ts";
import { Swarms } from "./webtorrent/swarms.ts";

export type Core = ReturnType<typeof createCore>;

/** What a service is created with. */
export interface ServiceContext extends Core {
  readonly tokens: TokenVerifier;
  readonly operatorToken: OperatorToken;
}

/** Both protocols and the cluster. Nothing runs or listens yet. Without `connect` this process is the only one. */
export function createCore(options: SignalingOptions, runtime: Runtime, connect?: ConnectBackplane) {
  const { logger, now, processId } = runtime;
  const services = new Services();
  const counts = new Counts();
  const scaleOf: LimitScale = (address) => services.scaling?.scaleOf?.(address) ?? 1;
  const shared = new SharedSwarms((): SharedSwarmsParts => ({ rivulet, webTorrent, services }), logger);
  const cluster = connect && new Cluster({ id: processId, prefix: options.redisPrefix }, shared);
  const parts: ProtocolParts = { options, runtime, counts, services, cluster: cluster ?? NO_CLUSTER };
  const rivulet = createRivulet(parts);
  const webTorrent = createWebTorrent(parts);
  const admission = new Admission(options, scaleOf);
  const protocols = { rivulet: rivulet.handler, webtorrent: webTorrent.handler };
  const connections = new Connections({ options, protocols, admission, counts });
  const clients = new ClientSockets(counts, logger);
  const runner = cluster && new ClusterRunner({ cluster, connect, clients, now, logger });
  const stats = (): ServerStats => ({
    counts,
    connections: { rivulet: connections.countOf("rivulet"), webtorrent: connections.countOf("webtorrent") },
    maxConnections: options.maxConnections,
    peers: rivulet.sessions.peers + webTorrent.identities.size,
    swarms: { rivulet: rivulet.directory.swarms, webtorrent: webTorrent.swarms.size },
    members: { rivulet: rivulet.directory.members, webtorrent: webTorrent.swarms.members },
    passive: rivulet.directory.passive,
    draining: admission.isDraining,
    cluster: cluster?.stats(),
  });
  return { ...parts, scaleOf, rivulet, webTorrent, admission, connections, clients, runner, stats };
}

function createRivulet(parts: ProtocolParts) {
  const { options, runtime, cluster } = parts;
  const choose = rankedPeers({
    random: runtime.random,
    randomShare: options.randomPeersPercent / 100,
    hasRelay: offersTurn(options),
  });
  const directory = new Directory(options, choose, cluster);
  const sessions = new Sessions();
  const enforcer = new PolicyEnforcer({ ...parts, directory, sessions });
  const introductions = new Introductions({ ...parts, directory, sessions, enforcer });
  const guarded = new GuardedSwarms({ ...parts, directory, sessions });
  const own = { directory, sessions, enforcer, introductions, guarded, ice: new IceServerIssuer(parts) };
  return { ...own, handler: new RivuletHandler({ ...parts, ...own }) };
}

function createWebTorrent(parts: ProtocolParts) {
  const identities = new Identities();
  const swarms = new Swarms(parts.options, parts.cluster);
  const own = { identities, swarms, offers: new OfferCarrier({ ...parts, identities, swarms }) };
  return { ...own, handler: new WebTorrentHandler({ ...parts, ...own }) };
}
