import { Network } from "./network.ts";
import type { Cdn } from "./options.ts";
import type { NetworkProfile } from "./profiles.ts";
import { Site } from "./site.ts";
import { Visitor } from "./visitor.ts";

/** What one round measured, by name. */
export type Measurements = Readonly<Record<string, number>>;

/** The start of every page; without the icon, a browser would request one. */
export const PAGE_HEAD = '<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,">';

/** Long enough for a new tab to become idle, and for the origin to log a cancelled response. */
export const SETTLE_MS = 700;

/** The network, its site and its homes. It has no `close`: all of it ends with the process's namespaces. */
export class InternetStage {
  readonly world: NetworkProfile;
  readonly network: Network;
  readonly site: Site;
  readonly #visitors: Visitor[] = [];

  private constructor(world: NetworkProfile, network: Network, site: Site) {
    this.world = world;
    this.network = network;
    this.site = site;
  }

  static async open(world: NetworkProfile, cdn: Cdn = "same"): Promise<InternetStage> {
    return new InternetStage(world, await Network.build(world), await Site.start(cdn));
  }

  /** The visitor in the home of this index, from 0 on. */
  async visitor(index: number): Promise<Visitor> {
    this.#visitors[index] ??= await Visitor.launch(this.network.addHome(), this.site);
    return this.#visitors[index];
  }
}
