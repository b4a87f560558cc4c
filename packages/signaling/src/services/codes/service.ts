import type { ClientMessage, SignalErrorCode, WelcomeMessage } from "@rivulet/sdk/protocol";
import { MinuteAllowance } from "../../admission/rate-limits.ts";
import type { Core } from "../../core.ts";
import { metric } from "../../monitoring/metrics.ts";
import { type ConnectionId, type Outgoing, refuse, send } from "../../outgoing.ts";
import type { Entry, ProcessId } from "../../ports.ts";
import type { Client, Service } from "../../service.ts";
import { CodeLookups } from "./code-lookups.ts";
import { CodeNumbers } from "./code-numbers.ts";

/** A connection of any process. `home` is undefined for this one. */
interface Endpoint {
  readonly home: ProcessId | undefined;
  readonly connection: ConnectionId;
}

/** What a connection does with codes: one thing at a time. */
type Role =
  | { readonly state: "looking-up" }
  | { readonly state: "open"; readonly number: number }
  | { readonly state: "paired"; readonly partner: Endpoint; messagesLeft: number };

/** What passes between a code's two ends. */
type Relayed =
  | { readonly step: "guess"; readonly number: number; readonly data: string }
  | { readonly step: "data"; readonly data: string }
  | { readonly step: "unknown" };

/** What the key exchange needs. Without a limit, codes would be a free relay. */
const MESSAGES_PER_END = 2;

/** Gives out the numbers of short codes, pairs each with its first guess, and relays their key exchange unread. */
export class Codes implements Service {
  readonly welcome: Pick<WelcomeMessage, "codes">;
  readonly #parts: Core;
  readonly #numbers: CodeNumbers;
  readonly #lookups: CodeLookups;
  readonly #opens: MinuteAllowance;
  readonly #guesses: MinuteAllowance;
  readonly #roles = new Map<ConnectionId, Role>();
  #opened = 0;
  #paired = 0;

  constructor(parts: Core) {
    const { options, runtime, cluster, scaleOf } = parts;
    this.#parts = parts;
    this.welcome = options.codesPerMinute > 0 ? { codes: true } : {};
    this.#numbers = new CodeNumbers(options.codeLifetimeMs, runtime.random);
    this.#lookups = new CodeLookups(this.#numbers, cluster);
    this.#opens = new MinuteAllowance(options.codesPerMinute, scaleOf);
    this.#guesses = new MinuteAllowance(options.codeGuessesPerMinute, scaleOf);
  }

  metrics(): string[] {
    return [
      metric("rivulet_codes_opened_total", "Short codes given a number.", this.#opened),
      metric("rivulet_codes_paired_total", "Short codes paired with a guess.", this.#paired),
    ];
  }

  receive(client: Client, message: ClientMessage): Outgoing[] | undefined {
    const { connection, caller, now } = client;
    if (!this.welcome.codes && message.type.startsWith("code-"))
      return this.#refuse(connection, "unknown-type", "Codes are turned off on this server.");
    switch (message.type) {
      case "code-open":
        return this.#opens.take(caller, now)
          ? this.#open(client, message.number)
          : this.#refuse(connection, "too-many-codes", "Too many new codes; wait a minute.");
      case "code-guess":
        return this.#guesses.take(caller, now)
          ? this.#guess(client, message)
          : this.#refuse(connection, "too-many-guesses", "Too many codes were tried; wait a minute.");
      case "code-data": {
        const role = this.#roles.get(connection);
        if (role?.state !== "paired" || role.messagesLeft === 0) return this.#unknown(connection);
        role.messagesLeft -= 1;
        return this.#relay({ from: connection, to: role.partner }, { step: "data", data: message.data }, now);
      }
      default:
        return undefined;
    }
  }

  carried(home: ProcessId, payload: Entry, now: number): Outgoing[] | undefined {
    const { kind, from, to } = payload;
    if (kind === "code-lookup" || kind === "code-holder") return this.#lookups.carried(home, payload, now);
    if (kind !== "code-relay") return undefined;
    const relayed = readRelayed(payload);
    if (typeof from !== "number" || typeof to !== "number" || !relayed) return [];
    const route = { from: { home, connection: from as ConnectionId }, to: to as ConnectionId };
    return this.#deliver(route, relayed, now);
  }

  sweep(now: number): Outgoing[] {
    this.#numbers.sweep(now);
    this.#opens.sweep(now);
    this.#guesses.sweep(now);
    return this.#lookups.sweep(now);
  }

  forget(connection: ConnectionId): void {
    const role = this.#roles.get(connection);
    if (role?.state === "open") this.#numbers.close(role.number, connection);
    this.#roles.delete(connection);
  }

  #open(client: Client, wanted: number | undefined, collisions = 0): Outgoing[] {
    const { options, cluster } = this.#parts;
    const { connection, peer } = client;
    const taken = () =>
      this.#refuse(connection, "code-taken", "Another code has this number; open a new one.");
    const number = wanted ?? this.#numbers.pick(cluster.others() + 1, collisions);
    if ((this.#numbers.holderOf(number) ?? peer) !== peer) return taken();
    const role = this.#assign(connection, { state: "looking-up" });
    this.#numbers.reserve(number, peer, client.now);
    return this.#lookups.find({ number, claimant: peer }, client.now, (holder, now) => {
      if (holder) this.#numbers.release(number);
      if (this.#roles.get(connection) !== role) return [];
      if (holder && wanted !== undefined) return taken();
      if (holder) return this.#open({ ...client, now }, wanted, collisions + 1);
      this.#assign(connection, { state: "open", number });
      this.#numbers.open(number, connection);
      this.#opened += 1;
      return send(connection, { type: "code-opened", number, expiresInMs: options.codeLifetimeMs });
    });
  }

  #guess(client: Client, { number, data }: { readonly number: number; readonly data: string }): Outgoing[] {
    const { connection } = client;
    const role = this.#assign(connection, { state: "looking-up" });
    const pair = (home: ProcessId | undefined, sender: ConnectionId | undefined, now: number): Outgoing[] => {
      if (this.#roles.get(connection) !== role) return [];
      if (sender === undefined) return this.#unknown(connection);
      const partner = { home, connection: sender };
      this.#assign(connection, { state: "paired", partner, messagesLeft: MESSAGES_PER_END - 1 });
      return this.#relay({ from: connection, to: partner }, { step: "guess", number, data }, now);
    };
    return this.#numbers.holderOf(number) === undefined
      ? this.#lookups.find({ number }, client.now, (holder, now) => pair(holder?.home, holder?.sender, now))
      : pair(undefined, this.#numbers.senderOf(number, client.now), client.now);
  }

  #relay({ from, to }: { from: ConnectionId; to: Endpoint }, relayed: Relayed, now: number): Outgoing[] {
    if (to.home === undefined)
      return this.#deliver({ from: { home: undefined, connection: from }, to: to.connection }, relayed, now);
    this.#parts.cluster.carry(to.home, { kind: "code-relay", from, to: to.connection, ...relayed });
    return [];
  }

  #deliver({ from, to }: { from: Endpoint; to: ConnectionId }, relayed: Relayed, now: number): Outgoing[] {
    if (relayed.step === "guess") {
      // Another guess may have arrived since the lookup.
      if (this.#numbers.senderOf(relayed.number, now) !== to)
        return this.#relay({ from: to, to: from }, { step: "unknown" }, now);
      this.#assign(to, { state: "paired", partner: from, messagesLeft: MESSAGES_PER_END });
      this.#paired += 1;
    }
    const role = this.#roles.get(to);
    if (role?.state !== "paired") return [];
    if (role.partner.home !== from.home || role.partner.connection !== from.connection) return [];
    return relayed.step === "unknown"
      ? this.#unknown(to)
      : send(to, { type: "code-data", data: relayed.data });
  }

  #assign(connection: ConnectionId, role: Role): Role {
    this.forget(connection);
    this.#roles.set(connection, role);
    return role;
  }

  #unknown(connection: ConnectionId): Outgoing[] {
    return this.#refuse(connection, "unknown-code", "No open code has this number.");
  }

  #refuse(connection: ConnectionId, code: SignalErrorCode, message: string): Outgoing[] {
    this.#parts.counts.refusals.add(code);
    return refuse(connection, { code, message });
  }
}

function readRelayed({ step, number, data }: Entry): Relayed | undefined {
  if (step === "unknown") return { step };
  if (typeof data !== "string") return undefined;
  if (step === "data") return { step, data };
  return step === "guess" && typeof number === "number" ? { step, number, data } : undefined;
}
