import { type PeersMessage, type ServerMessage, SIGNAL_VERSION } from "@rivulet/sdk/protocol";
import type { SitePolicies } from "#signaling/api.ts";
import type { ConnectionId, Outgoing } from "#signaling/outgoing.ts";
import { POLICY_STEP_MS } from "#signaling/rivulet/policy-enforcer.ts";
import { Policies } from "#signaling/services/policy/service.ts";
import { type Identity, identity } from "./identities.ts";
import { content, messageOf, Stage } from "./stage.ts";

export const SITE = "https://www.example";

export interface Client extends Identity {
  readonly connection: ConnectionId;
}

const HELLO_FIELDS = { page: { policy: true }, exempt: { policy: false }, unmarked: {} };

/** A stage with policies, which keeps what each client is sent. */
export class PolicyStage extends Stage {
  readonly policies = this.core.services.add(new Policies(this.core)).api();
  readonly #inboxes = new Map<ConnectionId, ServerMessage[]>();
  #clients = 0;

  constructor(policies: SitePolicies = {}) {
    super();
    this.policies.setPolicies(policies);
  }

  /** After its hello; the welcome is in its inbox. */
  greeted(kind: keyof typeof HELLO_FIELDS, site = SITE, who = identity(++this.#clients)): Client {
    const connection = this.connect({ site, address: `client ${this.#clients}` });
    const { peer, secret } = who;
    this.#deliver(
      this.send(connection, { type: "hello", version: SIGNAL_VERSION, peer, secret, ...HELLO_FIELDS[kind] }),
    );
    return { peer, secret, connection };
  }

  /** A member of the swarm, with an empty inbox. */
  joined(kind: keyof typeof HELLO_FIELDS, site = SITE): Client {
    const client = this.greeted(kind, site);
    this.announce(client);
    this.take(client);
    return client;
  }

  /** Returns the response; what was sent before it stays in the inbox. */
  announce({ connection }: Client): PeersMessage {
    this.#deliver(this.join(connection));
    const response = this.#inboxes.get(connection)?.pop();
    if (response?.type !== "peers") throw new Error(`The announce got ${JSON.stringify(response)}.`);
    return response;
  }

  /** A member that does not upload. */
  joinedWithoutUploads(): Client {
    const client = this.greeted("page");
    this.send(client.connection, { type: "announce", content, want: 50, complete: false, free: 0 });
    this.take(client);
    return client;
  }

  listedTo(client: Client): string[] {
    return this.announce(client)
      .peers.map(({ peer }) => peer)
      .sort();
  }

  /** Whether an offer arrives. What was sent before it stays in the receiver's inbox. */
  relays(from: Client, to: Client): boolean {
    const outgoing = this.introduce(from.connection, to);
    const last = outgoing.pop();
    this.#deliver(outgoing);
    return last?.to === to.connection && messageOf(last)?.type === "introduce";
  }

  /** Lets time pass. Returns the number of messages in each step. */
  pass(ms: number): number[] {
    const sizes: number[] = [];
    for (const end = this.now + ms; this.now < end; this.now += POLICY_STEP_MS) {
      const outgoing = this.rivulet.enforcer.step();
      this.#deliver(outgoing);
      sizes.push(outgoing.length);
    }
    return sizes;
  }

  /** Empties a client's inbox. */
  take({ connection }: Client): ServerMessage[] {
    return this.#inboxes.get(connection)?.splice(0) ?? [];
  }

  /** The same, in a few words each. */
  news(client: Client): string[] {
    return this.take(client).map((message) => {
      if (message.type === "peers") return `${message.peers.length} listed of ${message.members}`;
      const policy = "policy" in message && message.policy;
      return policy ? `${message.type} ${policy.mode}` : message.type;
    });
  }

  #deliver(outgoing: readonly Outgoing[]): void {
    for (const delivery of outgoing) {
      const message = messageOf(delivery);
      if (message) this.#inboxes.set(delivery.to, [...(this.#inboxes.get(delivery.to) ?? []), message]);
    }
  }
}
