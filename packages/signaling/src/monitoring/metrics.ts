import { createHash, timingSafeEqual } from "node:crypto";
import { SIGNAL_ERROR_CODES, UNREACHABLE_CAUSES } from "@rivulet/sdk/protocol";
import { Counter, collectDefaultMetrics, Gauge, Registry } from "prom-client";
import {
  type ClusterStats,
  CUT_REASONS,
  END_REASONS,
  INTRODUCTION_STEPS,
  type ManifestStats,
  PROTOCOLS,
  type Protocol,
  type ProtocolCounts,
  type ServerStats,
  STUN_RESULTS,
  UPGRADE_REFUSALS,
} from "./counts.ts";

/** The response of `/metrics`, in Prometheus' text format. */
export class Metrics {
  readonly #read: () => ServerStats;
  readonly #more: () => string;
  readonly contentType = Registry.PROMETHEUS_CONTENT_TYPE;

  /** `read` is called once for each scrape, and so is `more`, whose text is appended. */
  constructor(read: () => ServerStats, more = () => "") {
    this.#more = more;
    this.#read = read;
    // Starts to measure the event loop and the garbage collection.
    processRegistry();
  }

  async text(): Promise<string> {
    const stats = this.#read();
    // A registry for each scrape keeps concurrent requests, and two servers in one process, apart.
    const own = new Registry();
    for (const metric of METRIC_TABLE) register(own, metric, metric.read(stats));
    const texts = await Promise.all([own.metrics(), this.#more(), processRegistry().metrics()]);
    return texts.join("\n");
  }
}

/** Leaves out metrics without samples: they are of a part that this server does not have, and 0 would be wrong. */
function register(registry: Registry, metric: Metric, samples: readonly Sample[]): void {
  if (samples.length === 0) return;
  const { name, help, labelNames, kind } = metric;
  const configuration = { name, help, labelNames: [...labelNames], registers: [registry] };
  switch (kind) {
    case "gauge": {
      const gauge = new Gauge(configuration);
      for (const { labels, value } of samples) gauge.set(labels, value);
      return;
    }
    case "counter": {
      const counter = new Counter(configuration);
      for (const { labels, value } of samples) counter.inc(labels, value);
      return;
    }
    default:
      return kind satisfies never;
  }
}

let processMetrics: Registry | undefined;

/** Memory, event loop and garbage collection, which all servers of a process share. */
function processRegistry(): Registry {
  if (!processMetrics) {
    processMetrics = new Registry();
    collectDefaultMetrics({ register: processMetrics });
  }
  return processMetrics;
}

/** One value of a metric, with its labels. */
interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

interface Metric {
  readonly name: string;
  readonly help: string;
  readonly kind: "counter" | "gauge";
  readonly labelNames: readonly string[];
  readonly read: (stats: ServerStats) => readonly Sample[];
}

/** The server's own metrics. Known labels are there from the start, at 0, as Prometheus needs it to compute rates. */
export const METRIC_TABLE: readonly Metric[] = [
  byPath("gauge", "rivulet_connections", "Open WebSocket connections.", (f, path) => f.connections[path]),
  single("gauge", "rivulet_connections_max", "The option maxConnections.", (f) => f.maxConnections),
  single("gauge", "rivulet_peers", "Peers that have sent hello.", (f) => f.peers),
  byPath("gauge", "rivulet_rooms", "Swarms that have a member.", (f, path) => f.swarms[path]),
  byPath("gauge", "rivulet_members", "Memberships across all swarms.", (f, path) => f.members[path]),
  single("gauge", "rivulet_draining", "1 while draining connections.", (f) => Number(f.draining)),
  countedByPath("rivulet_messages_received_total", "Messages received.", (c) => c.messagesReceived),
  single("counter", "rivulet_messages_sent_total", "Messages sent.", (f) => f.counts.messagesSent),
  countedByPath("rivulet_announces_total", "Announces served.", (c) => c.announces),
  {
    name: "rivulet_introductions_total",
    help: "Relayed signaling messages.",
    kind: "counter",
    labelNames: ["path", "step"],
    read: ({ counts }) =>
      PROTOCOLS.flatMap((path) =>
        INTRODUCTION_STEPS.map((step) => ({
          labels: { path, step },
          value: counts[path].introductions[step],
        })),
      ),
  },
  countedByPath(
    "rivulet_introductions_answered_total",
    "SDP offers whose answer was relayed back.",
    (c) => c.introductionsAnswered,
  ),
  countedBy("rivulet_refusals_total", "Messages rejected with an error.", "code", ({ counts }) =>
    SIGNAL_ERROR_CODES.map((code) => [code, counts.refusals.get(code)]),
  ),
  countedBy("rivulet_upgrades_refused_total", "Rejected WebSocket upgrades.", "code", ({ counts }) =>
    [...new Set([...UPGRADE_REFUSALS, ...counts.upgradesRefused.words])].map((code) => [
      code,
      counts.upgradesRefused.get(code),
    ]),
  ),
  countedBy("rivulet_connections_cut_total", "Terminated connections.", "reason", ({ counts }) =>
    CUT_REASONS.map((reason) => [reason, counts.cuts.get(reason)]),
  ),
  countedBy("rivulet_connections_closed_total", "Closed connections.", "reason", ({ counts }) =>
    END_REASONS.map((reason) => [reason, counts.ends.get(reason)]),
  ),
  single(
    "counter",
    "rivulet_ice_credentials_total",
    "TURN credentials issued.",
    (f) => f.counts.iceCredentials,
  ),
  single("counter", "rivulet_codes_opened_total", "Short codes given a number.", (f) => f.counts.codesOpened),
  single(
    "counter",
    "rivulet_codes_paired_total",
    "Short codes paired with a guess.",
    (f) => f.counts.codesPaired,
  ),
  countedBy(
    "rivulet_peers_unreachable_total",
    "Pages that reached none of their peers.",
    "cause",
    ({ counts }) => UNREACHABLE_CAUSES.map((cause) => [cause, counts.unreachable.get(cause)]),
  ),
  single("gauge", "rivulet_policy_file_valid", "0 while the policy file cannot be used.", (f) =>
    f.isPolicyFileValid === undefined ? undefined : Number(f.isPolicyFileValid),
  ),
  single("gauge", "rivulet_site_groups_file_valid", "0 while the site groups' file cannot be used.", (f) =>
    f.isSiteGroupsFileValid === undefined ? undefined : Number(f.isSiteGroupsFileValid),
  ),
  {
    ...countedBy("rivulet_site_group_peers", "Pages and seeders in a named site group.", "group", (f) => [
      ...(f.siteGroupPeers?.() ?? []),
    ]),
    kind: "gauge",
  },
  single("gauge", "rivulet_stun_addresses", "Addresses on which STUN is served.", (f) => f.stunAddresses),
  countedBy("rivulet_stun_requests_total", "Datagrams to the STUN port.", "result", (f) =>
    f.stunAddresses === undefined
      ? []
      : STUN_RESULTS.map((result) => [result, f.counts.stunRequests.get(result)]),
  ),
  ofManifests("rivulet_manifest_requests_total", "Requests for a manifest.", (m) => m.requests),
  ofManifests(
    "rivulet_manifest_segment_requests_total",
    "Requests for a segment list.",
    (m) => m.segmentRequests,
  ),
  ofManifests("rivulet_manifest_failures_total", "Requests that got an error.", (m) => m.failures),
  ofManifests("rivulet_manifest_store_errors_total", "Hashes not written to disk.", (m) => m.storeErrors),
  ofManifests("rivulet_manifest_fetches_total", "Fetches from origins.", (m) => m.originFetches),
  ofManifests("rivulet_manifest_cache_hits_total", "Files whose hashes were cached.", (m) => m.cacheHits),
  ofManifests("rivulet_manifest_origin_bytes_total", "Bytes received from origins.", (m) => m.originBytes),
  ofManifests(
    "rivulet_manifest_saved_bytes_total",
    "Bytes from peers by segment lists.",
    (m) => m.savedBytes,
  ),
  single(
    "gauge",
    "rivulet_manifest_problems",
    "Causes that kept streams from being shared in the last hour.",
    ({ manifests }) => manifests?.problems,
  ),
  ofCluster("gauge", "rivulet_cluster_processes", "Processes known to be alive.", (c) => c.processes),
  ofCluster("gauge", "rivulet_cluster_up", "1 while the backplane is connected.", (c) => Number(c.up)),
  ofCluster("counter", "rivulet_cluster_messages_in_total", "Messages from others.", (c) => c.messagesIn),
  ofCluster("counter", "rivulet_cluster_messages_out_total", "Messages to others.", (c) => c.messagesOut),
];

type Kind = Metric["kind"];

/** No sample where the value is undefined. */
function single(
  kind: Kind,
  name: string,
  help: string,
  read: (stats: ServerStats) => number | undefined,
): Metric {
  return {
    name,
    help,
    kind,
    labelNames: [],
    read: (stats) => {
      const value = read(stats);
      return value === undefined ? [] : [{ labels: {}, value }];
    },
  };
}

function byPath(
  kind: Kind,
  name: string,
  help: string,
  read: (stats: ServerStats, path: Protocol) => number,
): Metric {
  return {
    name,
    help,
    kind,
    labelNames: ["path"],
    read: (stats) => PROTOCOLS.map((path) => ({ labels: { path }, value: read(stats, path) })),
  };
}

function countedByPath(name: string, help: string, read: (counts: ProtocolCounts) => number): Metric {
  return byPath("counter", name, help, ({ counts }, path) => read(counts[path]));
}

function countedBy(
  name: string,
  help: string,
  label: string,
  read: (stats: ServerStats) => readonly (readonly [word: string, count: number])[],
): Metric {
  return {
    name,
    help,
    kind: "counter",
    labelNames: [label],
    read: (stats) => read(stats).map(([word, value]) => ({ labels: { [label]: word }, value })),
  };
}

function ofManifests(name: string, help: string, read: (stats: ManifestStats) => number): Metric {
  return single("counter", name, help, ({ manifests }) => manifests && read(manifests));
}

function ofCluster(kind: Kind, name: string, help: string, read: (stats: ClusterStats) => number): Metric {
  return single(kind, name, help, ({ cluster }) => cluster && read(cluster));
}

const BEARER = /^Bearer +(\S+)$/i;

/** Whether a request with this Authorization header may read `/metrics`. Takes the same time for every wrong token. */
export function mayReadMetrics(authorization: string | undefined, token: string | undefined): boolean {
  if (token === undefined) return true;
  const given = BEARER.exec(authorization ?? "")?.[1];
  return given !== undefined && timingSafeEqual(digest(given), digest(token));
}

/** The response to other requests (RFC 6750 §3). */
export const METRICS_FORBIDDEN = {
  status: 401,
  body: { code: "unauthorized" },
  headers: { "www-authenticate": 'Bearer realm="rivulet-signal"' },
} as const;

/** `timingSafeEqual` needs buffers of the same length. */
function digest(text: string): Buffer {
  return createHash("sha256").update(text).digest();
}
