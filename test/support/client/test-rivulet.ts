import assert from "node:assert/strict";
import type { Client } from "#sdk/client/client.ts";
import type { ClientEnvironment, Environment } from "#sdk/client/environment.ts";
import type { GivenOptions } from "#sdk/client/options.ts";
import * as core from "#sdk/entries/core-script.ts";
import { loader } from "#sdk/entries/whole-loader.ts";
import { AppRivulet } from "#sdk/page/app/app-rivulet.ts";
import type { Loader } from "#sdk/page/visit/loader.ts";

/** `extension` replaces the loading of extensions. */
export type TestEnvironment = Environment & Partial<Pick<ClientEnvironment, "extension">>;

/** The class of `@rivulet/sdk`, which also shows its client: what a leader tab and a site's scripts call. */
export class TestRivulet extends AppRivulet {
  readonly #clients: Client[];

  constructor(options: GivenOptions, environment: TestEnvironment) {
    const clients: Client[] = [];
    const { extension } = environment;
    const createClient: typeof core.createClient = (checked, given) => {
      const client = core.createClient(checked, Object.assign(given, extension && { extension }));
      clients.push(client);
      return client;
    };
    const load = async (name: never) => (name === "core" ? { ...core, createClient } : loader.load(name));
    super({ ...loader, load: load as Loader["load"] }, options, environment);
    this.#clients = clients;
  }

  /** It exists a few microtasks after the constructor has returned. */
  get client(): Client {
    return this.#clients[0] ?? assert.fail("There is no client yet.");
  }
}
