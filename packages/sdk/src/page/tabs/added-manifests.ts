import type { Client } from "../../client/client.ts";
import type { ManifestCall } from "./messages.ts";

type Engine = Pick<Client, ManifestCall>;

/** The manifests that a site's tabs have added to their shared engine. Each stays while any tab uses it. */
export class AddedManifests {
  readonly #engine: Engine;
  /** The tabs that use each manifest. */
  readonly #users = new Map<string, Set<object>>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  /** `url` is absolute. */
  async call(tab: object, name: ManifestCall, url: string): Promise<void> {
    if (name === "lookUp") return void (await this.#engine.lookUp(url));
    if (name === "removeManifest") return this.#remove(tab, url);
    this.#users.set(url, (this.#users.get(url) ?? new Set<object>()).add(tab));
    await this.#engine.addManifest(url).catch((error: unknown) => {
      this.#users.delete(url);
      throw error;
    });
  }

  /** The tab has closed. */
  removeAll(tab: object): void {
    for (const url of this.#users.keys()) void this.#remove(tab, url);
  }

  async #remove(tab: object, url: string): Promise<void> {
    const users = this.#users.get(url);
    if (!users?.delete(tab) || users.size > 0) return;
    this.#users.delete(url);
    await this.#engine.removeManifest(url);
  }
}
