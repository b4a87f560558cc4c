import { FALLBACK_REASONS, type ReportMessage, SIGNAL_VERSION, VISIT_GROUPS } from "@rivulet/sdk/protocol";
import type { AudienceStatus } from "#signaling/index.ts";
import { samplesOf } from "./figures.ts";
import { identity } from "./identities.ts";
import { reportOf } from "./reports.ts";
import { TestClient } from "./test-client.ts";

/** Clients that connect, or await a response, concurrently. */
const BATCH = 200;
const REAL_SITES = 5;
const REAL_TITLES = 20;

/** What is compared between the clients and the server. */
export interface ReportSums {
  readonly viewers: number;
  readonly originBytes: number;
  readonly peerBytes: number;
  readonly dials: number;
  readonly starts: number;
}

/**
 * WebSocket clients that report. Nine in ten have an address of their own, and watch one of 20 titles on 5 sites. The others
 * share an address for each 100, and invent a site each and a title for each report. The server must trust loopback as a proxy.
 */
export class ReportingCrowd {
  readonly #clients: TestClient[] = [];
  readonly #sums = { originBytes: 0, peerBytes: 0, dials: 0, starts: 0 };
  #round = 0;

  get sums(): ReportSums {
    return { viewers: this.#clients.length, ...this.#sums };
  }

  async connect(url: string, clients: number): Promise<void> {
    await inBatches(clients, async (n) => {
      const host = isJunk(n) ? Math.floor(n / 1000) : n;
      const client = await TestClient.connect(url, {
        origin: isJunk(n) ? `https://junk-${n}.example` : `https://site-${titleOf(n) % REAL_SITES}.example`,
        headers: {
          "x-forwarded-for": `${isJunk(n) ? 172 : 10}.${16 + (host >> 16)}.${(host >> 8) & 255}.${host & 255}`,
        },
      });
      client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(n + 1), policy: true });
      await client.next("welcome");
      this.#clients[n] = client;
    });
  }

  /** Each client sends one report. */
  report(): void {
    const round = this.#round++;
    for (const [n, client] of this.#clients.entries()) {
      const report = reportNo(n, round);
      this.#sums.originBytes += report.originDecodedBytes;
      this.#sums.peerBytes += report.peerBytes;
      this.#sums.dials += report.dials;
      this.#sums.starts += Number(report.quality.startMs !== undefined);
      client.send(report);
    }
  }

  close(): void {
    for (const { socket } of this.#clients) socket.terminate();
  }
}

/** The sum of a metric's series that contain `part`, in a response of `/metrics`. */
export function sumOf(metrics: string, name: string, part = ""): number {
  let sum = 0;
  for (const [series, value] of samplesOf(metrics))
    if (series.startsWith(`rivulet_${name}{`) && series.includes(part)) sum += value;
  return sum;
}

export function sumsOfMetrics(metrics: string): ReportSums {
  return {
    viewers: sumOf(metrics, "audience_viewers"),
    originBytes: sumOf(metrics, "audience_origin_bytes_total"),
    peerBytes: sumOf(metrics, "audience_delivered_bytes_total", 'source="peers"'),
    dials: sumOf(metrics, "audience_dials_total"),
    starts: sumOf(metrics, "audience_start_seconds_count"),
  };
}

export function sumsOfStatus({ totals }: AudienceStatus): ReportSums {
  const { viewers, peerBytes, dials, startMs } = totals;
  const originBytes = Object.values(totals.originBytes).reduce((sum, bytes) => sum + bytes, 0);
  return { viewers, originBytes, peerBytes, dials, starts: startMs?.count ?? 0 };
}

const isJunk = (n: number) => n % 10 === 9;
const titleOf = (n: number) => Math.floor(n / 10) % REAL_TITLES;

function reportNo(n: number, round: number): ReportMessage {
  const reason = FALLBACK_REASONS[(n + round) % FALLBACK_REASONS.length] ?? "alone";
  const first = round === 0 && { startMs: 200 + (n % 3000), lcpMs: 500 + (n % 4000) };
  return reportOf({
    group: VISIT_GROUPS[n % 3] ?? "peers",
    title: isJunk(n) ? `junk.example/${n}/${round}` : `cdn.example/title-${titleOf(n)}/index.m3u8`,
    originBytes: { [reason]: 1_000_003 + n },
    peerBytes: 4_000_037 + round,
    uploadedBytes: 4_000_000,
    dials: n % 3,
    dialsOpened: Math.min(1, n % 3),
    quality: { playedMs: 1000, stalledMs: n % 50, stalls: n % 2, bitrate: 2_500_000, ...first },
  });
}

async function inBatches(count: number, run: (n: number) => Promise<void>): Promise<void> {
  for (let start = 0; start < count; start += BATCH)
    await Promise.all(Array.from({ length: Math.min(BATCH, count - start) }, (_, at) => run(start + at)));
}
