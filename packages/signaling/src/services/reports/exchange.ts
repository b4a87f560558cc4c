import { setTimeout as delay } from "node:timers/promises";
import { second } from "@rivulet/sdk/protocol";
import { type Backplane, Channels, type ConnectBackplane } from "../../cluster/backplane.ts";
import type { AudienceStatus, Selection } from "../../monitoring/status.ts";
import type { ProcessId, Runtime } from "../../ports.ts";
import type { Audience } from "./audience.ts";
import {
  type AudienceMessage,
  type AudienceRequest,
  type AudienceResponse,
  decodeAudienceMessage,
  encodeAudienceMessage,
} from "./exchange-messages.ts";
import type { Part } from "./summary.ts";

/** How long responses are awaited. A process of an earlier release never sends one. */
const RESPONSE_MS = 1 * second;
/** How long the responses for a selection are used again, and for how many selections. Further requests wait. */
const CACHE_MS = 2 * second;
const MAX_SELECTIONS = 16;

interface ExchangeParts {
  readonly audience: Audience;
  readonly runtime: Pick<Runtime, "processId" | "now" | "epochNow">;
  readonly prefix: string;
  /** How many other processes are within reach. */
  readonly others: () => number;
}

/** The parts of all processes, this one included, from one moment: so nothing that moves between them counts twice. */
interface Snapshot {
  readonly parts: Promise<Part[]>;
  readonly until: number;
}

/**
 * One status for all processes. Each keeps the figures of its own pages, and sends their sums on request, so the traffic
 * does not grow with viewers. A process that stops hands its figures to another.
 */
export class AudienceExchange {
  readonly #parts: ExchangeParts;
  readonly #channels: Channels;
  readonly #startedAt: number;
  readonly #awaited = new Map<number, (from: ProcessId, response: AudienceResponse) => void>();
  readonly #snapshots = new Map<string, Snapshot>();
  #backplane: Backplane | undefined;
  #phase: "running" | "stopping" | "handed-over" = "running";
  #lastId = 0;

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
    this.#channels = new Channels(parts.prefix);
    this.#startedAt = parts.runtime.epochNow();
  }

  /** Shares the cluster's backplane, and keeps its own channels from the cluster. */
  tap(connect: ConnectBackplane): ConnectBackplane {
    const own = [this.#channels.audience(), this.#channels.audience(this.#parts.runtime.processId)];
    return (events) => {
      const backplane = connect({
        ...events,
        onMessage: (channel, text) =>
          own.includes(channel) ? this.#receive(text) : events.onMessage(channel, text),
      });
      for (const channel of own) backplane.subscribe(channel);
      this.#backplane = backplane;
      return backplane;
    };
  }

  async status(selection: Selection): Promise<AudienceStatus> {
    const { audience, others } = this.#parts;
    return others() === 0
      ? audience.status(selection)
      : audience.status(selection, await this.#gather(selection));
  }

  /** From now on this process takes no figures of others. */
  retire(): void {
    if (this.#phase === "running") this.#phase = "stopping";
  }

  /** To be called after the last report. The youngest process gets the figures: a rolling restart stops it last, or never. */
  async handOver(): Promise<void> {
    const { audience, runtime, others } = this.#parts;
    if (audience.ledger.isEmpty || others() === 0) return;
    const responses = await this.#request({ type: "stopping" });
    const [heir] = [...responses]
      .flatMap(([id, one]) =>
        one.type === "heir" && one.startedAt !== undefined ? [{ id, at: one.startedAt }] : [],
      )
      .sort((a, b) => b.at - a.at);
    if (!heir || this.#phase === "handed-over") return;
    this.#phase = "handed-over";
    for (const row of audience.ledger.handOver(runtime.epochNow()))
      this.#send({ type: "inherit", rows: [row], strata: [] }, heir.id);
    this.#send({ type: "inherit", rows: [], strata: audience.ledger.strata.all }, heir.id);
  }

  async #gather(selection: Selection): Promise<Part[]> {
    const { audience, runtime } = this.#parts;
    const key = JSON.stringify([selection.period, selection.site, selection.title]);
    for (;;) {
      for (const [each, { until }] of this.#snapshots)
        if (until <= runtime.now()) this.#snapshots.delete(each);
      const cached = this.#snapshots.get(key);
      if (cached) return cached.parts;
      if (this.#snapshots.size < MAX_SELECTIONS) break;
      await delay(CACHE_MS / 4);
    }
    const own = audience.part(selection);
    const parts = this.#request({ type: "status", selection }).then((responses) => [
      own,
      ...[...responses.values()].flatMap((one) => (one.type === "part" ? [one.part] : [])),
    ]);
    this.#snapshots.set(key, { parts, until: runtime.now() + CACHE_MS });
    return parts;
  }

  #request(request: AudienceRequest): Promise<ReadonlyMap<ProcessId, AudienceResponse>> {
    const responses = new Map<ProcessId, AudienceResponse>();
    const id = ++this.#lastId;
    return new Promise((resolve) => {
      const finish = () => {
        clearTimeout(deadline);
        this.#awaited.delete(id);
        resolve(responses);
      };
      const deadline = setTimeout(finish, RESPONSE_MS);
      this.#awaited.set(id, (from, response) => {
        responses.set(from, response);
        if (responses.size >= this.#parts.others()) finish();
      });
      this.#send({ ...request, id });
    });
  }

  #receive(text: string): void {
    const { audience, runtime } = this.#parts;
    const received = decodeAudienceMessage(text);
    if (!received || received.from === runtime.processId || this.#phase === "handed-over") return;
    const { from, message } = received;
    switch (message.type) {
      case "status":
        return this.#send({ type: "part", id: message.id, part: audience.part(message.selection) }, from);
      case "stopping": {
        const offer = this.#phase === "running" && { startedAt: this.#startedAt };
        return this.#send({ type: "heir", id: message.id, ...offer }, from);
      }
      case "part":
      case "heir":
        return this.#awaited.get(message.id)?.(from, message);
      case "inherit":
        return audience.ledger.inherit(message.rows, message.strata, runtime.now());
      default:
        return message satisfies never;
    }
  }

  #send(message: AudienceMessage, to?: ProcessId): void {
    const text = encodeAudienceMessage(this.#parts.runtime.processId, message);
    this.#backplane?.publish(this.#channels.audience(to), text);
  }
}
