import { collectDefaultMetrics, Registry } from "prom-client";
import { PROTOCOLS, type ProtocolCounts, type ServerStats } from "./counts.ts";

/** The response of `/metrics`, in Prometheus' text format. */
export class Metrics {
  readonly #read: () => ServerStats;
  readonly #more: () => string[];
  readonly contentType = Registry.PROMETHEUS_CONTENT_TYPE;

  /** `read` is called once for each scrape, and so is `more`, whose metrics are appended. */
  constructor(read: () => ServerStats, more: () => string[] = () => []) {
    this.#more = more;
    this.#read = read;
    // Starts to measure the event loop and the garbage collection.
    processRegistry();
  }

  async text(): Promise<string> {
    return [...coreMetrics(this.#read()), ...this.#more(), await processRegistry().metrics()].join("");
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

/** `suffix`: of a histogram's series, such as `_bucket`. */
export type Sample = readonly [labels: Readonly<Record<string, string>>, value: number, suffix?: string];

/**
 * The text of one metric, whose name's ending gives its type. Without a value it is left out: it is of a part that this
 * server does not have, and 0 would be wrong.
 */
export function metric(name: string, help: string, value: number | boolean | Sample[] | undefined): string {
  if (value === undefined) return "";
  const type = name.endsWith("_total") ? "counter" : name.endsWith("_seconds") ? "histogram" : "gauge";
  const lines = Array.isArray(value)
    ? value.map(([labels, count, suffix = ""]) => `${name}${suffix}{${labelText(labels)}} ${count}\n`)
    : [`${name} ${Number(value)}\n`];
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join("")}\n`;
}

/** Values have no control characters. */
function labelText(labels: Sample[0]): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${value.replace(/["\\]/g, "\\$&")}"`)
    .join(",");
}

export function by(label: string, counts: Iterable<readonly [word: string, count: number]>): Sample[] {
  return Array.from(counts, ([word, count]) => [{ [label]: word }, count]);
}

function coreMetrics({ counts, cluster, ...stats }: ServerStats): string[] {
  const byPath = (values: ServerStats["swarms"]) => by("path", Object.entries(values));
  const counted = (read: (counts: ProtocolCounts) => number) =>
    PROTOCOLS.map((path): Sample => [{ path }, read(counts[path])]);
  const received = counted(({ messagesReceived }) => messagesReceived);
  const announces = counted(({ announces }) => announces);
  const answered = counted(({ introductions }) => introductions.answer);
  const introductions = PROTOCOLS.flatMap((path) =>
    Object.entries(counts[path].introductions).map(([step, count]): Sample => [{ path, step }, count]),
  );
  return [
    metric("rivulet_connections", "Open WebSockets, by path.", byPath(stats.connections)),
    metric("rivulet_connections_max", "The option maxConnections.", stats.maxConnections),
    metric("rivulet_peers", "Peers that have sent hello.", stats.peers),
    metric("rivulet_rooms", "Swarms, by path.", byPath(stats.swarms)),
    metric("rivulet_members", "Swarm memberships, by path.", byPath(stats.members)),
    metric("rivulet_watched_rooms", "Swarms in which pages seed a watched title.", stats.passive.swarms),
    metric("rivulet_watched_members", "Memberships for seeding watched titles.", stats.passive.members),
    metric("rivulet_draining", "1 while draining connections.", stats.draining),
    metric("rivulet_messages_received_total", "Messages received, by path.", received),
    metric("rivulet_messages_sent_total", "Messages sent.", counts.messagesSent),
    metric("rivulet_announces_total", "Announces, by path.", announces),
    metric("rivulet_introductions_total", "Relayed signals, by path and step.", introductions),
    metric("rivulet_introductions_answered_total", "Answered SDP offers, by path.", answered),
    metric("rivulet_refusals_total", "Rejected messages, by code.", by("code", counts.refusals)),
    metric(
      "rivulet_upgrades_refused_total",
      "Rejected WebSocket upgrades, by code.",
      by("code", counts.upgradesRefused),
    ),
    metric(
      "rivulet_connections_cut_total",
      "Terminated connections, by reason: silent or slow-reader.",
      by("reason", counts.cuts),
    ),
    metric("rivulet_connections_closed_total", "Closed connections, by reason.", by("reason", counts.ends)),
    metric("rivulet_ice_credentials_total", "TURN credentials issued.", counts.iceCredentials),
    metric(
      "rivulet_peers_unreachable_total",
      "Pages that reached no peer, by cause.",
      by("cause", counts.unreachable),
    ),
    metric("rivulet_cluster_processes", "Processes known to be alive.", cluster && cluster.processes + 1),
    metric("rivulet_cluster_up", "1 while the backplane is connected.", cluster?.isUp),
    metric("rivulet_cluster_messages_in_total", "Messages from other processes.", cluster?.received),
    metric("rivulet_cluster_messages_out_total", "Messages to other processes.", cluster?.published),
  ];
}
