import { type AnnounceMessage, type PeersMessage, SIGNAL_VERSION } from "@rivulet/sdk/protocol";
import type { SignalingOptions } from "#signaling/config/assemble.ts";
import type { ConnectionId } from "#signaling/outgoing.ts";
import { Policies } from "#signaling/services/policy/service.ts";
import { readSiteGroupsFile } from "#signaling/services/site-groups/read-groups.ts";
import { SiteGroups } from "#signaling/services/site-groups/service.ts";
import { type Identity, identity } from "./identities.ts";
import { content, messageOf, Stage } from "./stage.ts";

const HELLOS = {
  page: { policy: true },
  seeder: { policy: false, seeder: true },
  room: { policy: false },
};

export interface Viewer extends Identity {
  readonly connection: ConnectionId;
}

export const readGroups = (table: object | string) =>
  readSiteGroupsFile(Buffer.from(typeof table === "string" ? table : JSON.stringify(table)), "groups.json");

export const idsOf = (clients: readonly { readonly peer: string }[]) =>
  clients.map(({ peer }) => peer).sort();

/** A stage whose clients have addresses, and a table of site groups. */
export class GroupStage extends Stage {
  readonly policies = this.core.services.add(new Policies(this.core)).api();
  readonly siteGroups = this.core.services.add(new SiteGroups(this.core));
  #clients = 0;

  constructor(table: object = {}, options: Partial<SignalingOptions> = {}) {
    super(options);
    this.siteGroups.use(readGroups(table));
  }

  /** A member of the swarm, and the policy in its welcome. */
  at(
    address: string,
    kind: keyof typeof HELLOS = "page",
    siteGroup?: string,
    fields?: Partial<AnnounceMessage>,
  ) {
    const who = identity(++this.#clients);
    const permissions = siteGroup ? { siteGroup } : {};
    const connection = this.connect({ address, site: "https://www.example", permissions });
    const welcome = messageOf(
      this.send(connection, { type: "hello", version: SIGNAL_VERSION, ...who, ...HELLOS[kind] })[0],
    );
    const viewer = { ...who, connection, policy: welcome?.type === "welcome" ? welcome.policy : undefined };
    this.announce(viewer, fields);
    return viewer;
  }

  several(count: number, address: string, kind: keyof typeof HELLOS = "page"): Viewer[] {
    return Array.from({ length: count }, () => this.at(address, kind));
  }

  announce({ connection }: Viewer, fields: Partial<AnnounceMessage> = {}): PeersMessage {
    const message = { type: "announce", content, want: 50, complete: false, free: 8, ...fields } as const;
    const response = messageOf(this.send(connection, message).at(-1));
    if (response?.type !== "peers") throw new Error(`The announce got ${JSON.stringify(response)}.`);
    return response;
  }

  listedTo(viewer: Viewer, fields?: Partial<AnnounceMessage>): string[] {
    return idsOf(this.announce(viewer, fields).peers);
  }

  relays(from: Viewer, to: Viewer): boolean {
    return this.introduce(from.connection, to).some((delivery) => messageOf(delivery)?.type === "introduce");
  }

  /** What the server sends by itself, for one client. */
  pushedTo({ connection }: Viewer) {
    return this.rivulet.enforcer
      .step()
      .flatMap((delivery) => (delivery.to === connection && messageOf(delivery)) || []);
  }
}
