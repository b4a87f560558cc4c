import assert from "node:assert/strict";
import { Counts, type ServerStats } from "#signaling/monitoring/counts.ts";

/** The stats of an idle server, with a test's overrides. */
export function figures(known: Partial<ServerStats> = {}): ServerStats {
  return {
    counts: new Counts(),
    connections: { rivulet: 0, webtorrent: 0 },
    maxConnections: 100,
    peers: 0,
    swarms: { rivulet: 0, webtorrent: 0 },
    members: { rivulet: 0, webtorrent: 0 },
    passive: { swarms: 0, members: 0 },
    draining: false,
    cluster: undefined,
    ...known,
  };
}

/** The samples of a text in Prometheus' format: their values by name and labels. */
export function samplesOf(text: string): ReadonlyMap<string, number> {
  const lines = text.split("\n").filter((line) => line !== "" && !line.startsWith("#"));
  return new Map(
    lines.map((line) => {
      const at = line.lastIndexOf(" ");
      return [line.slice(0, at), Number(line.slice(at + 1))];
    }),
  );
}

/** One sample of a service's metrics. */
export function sampleOf(service: { metrics(): string[] }, series: string): number {
  return samplesOf(service.metrics().join("")).get(series) ?? assert.fail(`There is no ${series}.`);
}
