import type { ClientMessage, WelcomeMessage } from "@rivulet/sdk/protocol";
import type { SignalingServer } from "../../api.ts";
import type { Core } from "../../core.ts";
import type { ConnectionId } from "../../outgoing.ts";
import type { Incoming } from "../../ports.ts";
import { readMessage } from "../../rivulet/handler.ts";
import type { Client, Service } from "../../service.ts";
import { Audience } from "./audience.ts";
import { AudienceExchange } from "./exchange.ts";
import { audienceMetrics, publicAudienceMetrics } from "./metrics.ts";

const REPORT_START = Buffer.from('{"type":"report"');

/** Takes the pages' reports of offload and quality, for the metrics and the status. */
export class Reports implements Service {
  readonly audience: Audience;
  readonly welcome: Partial<WelcomeMessage>;
  readonly metrics: () => string[];
  readonly #core: Core;
  readonly #exchange: AudienceExchange;
  #fetchedBytes = 0;

  constructor(core: Core) {
    const audience = new Audience({ ...core, policyOf: (site) => core.services.api().policyOf(site) });
    this.audience = audience;
    this.welcome = audience.reportMs ? { reportMs: audience.reportMs } : {};
    this.metrics =
      core.options.metricsToken === undefined
        ? publicAudienceMetrics(() => audience.counters(), core.runtime.now)
        : () => audienceMetrics(audience.counters());
    this.#core = core;
    this.#exchange = new AudienceExchange({ ...core, audience });
  }

  /** Reports take nothing from the limits that announces and introductions need, unless they break their own. */
  absorb(connection: ConnectionId, incoming: Incoming, now: number): boolean {
    if (!REPORT_START.every((byte, at) => incoming.data[at] === byte)) return false;
    const bytes = incoming.data.length;
    const session = this.#core.rivulet.sessions.get(connection);
    if (session?.peer === undefined || !this.audience.expects(connection, bytes, now)) return false;
    const read = readMessage(incoming, this.#core.options.maxMessageBytes);
    if (
      "message" in read &&
      this.receive({ ...session, peer: session.peer, connection, bytes, now }, read.message)
    )
      return true;
    this.audience.count("malformed");
    return false;
  }

  receive({ connection, caller, peer, bytes, now }: Client, report: ClientMessage): [] | undefined {
    if (report.type !== "report") return undefined;
    this.audience.receive(connection, { caller, peer, report, bytes }, now);
    return [];
  }

  sweep(now: number): [] {
    const { services, runtime } = this.#core;
    const fetchedBytes = services.first((one) => one.status?.().service)?.fetchedBytes ?? 0;
    this.audience.ledger.addFetched(fetchedBytes - this.#fetchedBytes, runtime.epochNow());
    this.#fetchedBytes = fetchedBytes;
    this.audience.sweep(now);
    return [];
  }

  forget(connection: ConnectionId): void {
    this.audience.close(connection);
  }

  stop(): Promise<void> {
    return this.#exchange.transfer();
  }

  api(): Partial<SignalingServer> {
    return { status: (selection = { period: "hour" }) => this.#exchange.status(selection) };
  }
}
