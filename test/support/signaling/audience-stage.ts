import { encodeClientMessage, second } from "@rivulet/sdk/protocol";
import type { AudienceStatus, Selection } from "#signaling/monitoring/status.ts";
import type { ConnectionId, Outgoing } from "#signaling/outgoing.ts";
import { audienceMetrics } from "#signaling/services/reports/metrics.ts";
import { Reports } from "#signaling/services/reports/service.ts";
import { samplesOf } from "./figures.ts";
import { identity } from "./identities.ts";
import { type ReportFields, reportOf } from "./reports.ts";
import { Stage } from "./stage.ts";

export const SITE = "https://tv.example";

export interface ReportingPage {
  readonly connection: ConnectionId;
  /** Adds to the fields with which the page was opened. */
  report(fields?: ReportFields): Outgoing[];
  close(): void;
}

/** A server with pages that report, in virtual time. */
export class AudienceStage extends Stage {
  readonly audience = this.core.services.add(new Reports(this.core)).audience;
  #pages = 0;

  /** A page after its hello. It has an address of its own, unless one is given. */
  page({
    site = SITE,
    address,
    ...always
  }: { site?: string; address?: string } & ReportFields = {}): ReportingPage {
    const n = ++this.#pages;
    const connection = this.connect({
      site,
      address: address ?? `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`,
    });
    this.hello(connection, identity(1000 + n));
    return {
      connection,
      report: (fields) => this.text(connection, encodeClientMessage(reportOf({ ...always, ...fields }))),
      close: () => this.disconnect(connection),
    };
  }

  pass(ms: number, stepMs = 5 * second): void {
    this.sweep();
    for (const end = this.now + ms; this.now < end;) {
      this.now = Math.min(end, this.now + stepMs);
      this.sweep();
    }
  }

  status(selection: Partial<Selection> = {}): AudienceStatus {
    return this.audience.status({ period: "hour", ...selection });
  }

  metrics(): string {
    return audienceMetrics(this.audience.counters()).join("");
  }

  sample(series: string): number | undefined {
    return samplesOf(this.metrics()).get(series);
  }
}
