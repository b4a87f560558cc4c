import { setTimeout as delay } from "node:timers/promises";
import { second } from "@rivulet/sdk/protocol";
import type { Core } from "../../core.ts";
import type { AudienceStatus, Selection } from "../../monitoring/status.ts";
import type { ProcessId } from "../../ports.ts";
import type { Audience } from "./audience.ts";
import {
  type AudienceMessage,
  type AudienceRequest,
  type AudienceResponse,
  decodeAudienceMessage,
  encodeAudienceMessage,
} from "./exchange-messages.ts";
import type { Part } from "./summary.ts";

/** How long responses are awaited. A process that has just died never sends one. */
const RESPONSE_MS = 1 * second;
/** How long the responses for a selection are used again, and for how many selections. Further requests wait. */
const CACHE_MS = 2 * second;
const MAX_SELECTIONS = 16;

interface ExchangeParts extends Core {
  readonly audience: Audience;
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
  readonly #startedAt: number;
  readonly #awaited = new Map<number, (from: ProcessId, response: AudienceResponse) => void>();
  readonly #snapshots = new Map<string, Snapshot>();
  #hasTransferred = false;
  #lastId = 0;

  constructor(parts: ExchangeParts) {
    this.#parts = parts;
    this.#startedAt = parts.runtime.epochNow();
    for (const channel of [this.#channel(), this.#channel(parts.runtime.processId)])
      parts.runner?.listen(channel, (text) => this.#receive(text));
  }

  async status(selection: Selection): Promise<AudienceStatus> {
    const { audience, cluster } = this.#parts;
    return cluster.others() === 0
      ? audience.status(selection)
      : audience.status(selection, await this.#gather(selection));
  }

  /** To be called after the last report. The youngest process gets the figures: a rolling restart stops it last, or never. */
  async transfer(): Promise<void> {
    const { audience, runtime, cluster } = this.#parts;
    if (audience.ledger.isEmpty || cluster.others() === 0) return;
    const responses = await this.#request({ type: "stopping" });
    const [successor] = [...responses]
      .flatMap(([id, one]) =>
        one.type === "successor" && one.startedAt !== undefined ? [{ id, at: one.startedAt }] : [],
      )
      .sort((a, b) => b.at - a.at);
    if (!successor || this.#hasTransferred) return;
    this.#hasTransferred = true;
    for (const row of audience.ledger.transfer(runtime.epochNow()))
      this.#send({ type: "inherit", rows: [row], strata: [] }, successor.id);
    const fetched = audience.ledger.fetched.read(runtime.epochNow());
    this.#send({ type: "inherit", rows: [], strata: audience.ledger.strata.all, fetched }, successor.id);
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
        if (responses.size >= this.#parts.cluster.others()) finish();
      });
      this.#send({ ...request, id });
    });
  }

  #receive(text: string): void {
    const { audience, runtime } = this.#parts;
    const received = decodeAudienceMessage(text);
    if (!received || received.from === runtime.processId || this.#hasTransferred) return;
    const { from, message } = received;
    switch (message.type) {
      case "status":
        return this.#send({ type: "part", id: message.id, part: audience.part(message.selection) }, from);
      case "stopping": {
        const offer = !this.#parts.admission.isDraining && { startedAt: this.#startedAt };
        return this.#send({ type: "successor", id: message.id, ...offer }, from);
      }
      case "part":
      case "successor":
        return this.#awaited.get(message.id)?.(from, message);
      case "inherit":
        if (message.fetched) audience.ledger.fetched.merge(message.fetched);
        return audience.ledger.inherit(message.rows, message.strata, runtime.now());
      default:
        return message satisfies never;
    }
  }

  #send(message: AudienceMessage, to?: ProcessId): void {
    const text = encodeAudienceMessage(this.#parts.runtime.processId, message);
    this.#parts.runner?.publish(this.#channel(to), text);
  }

  /** For requests; with an id, for what is sent to that process. */
  #channel(id?: ProcessId): string {
    return `${this.#parts.options.redisPrefix}:audience${id === undefined ? "" : `:${id}`}`;
  }
}
