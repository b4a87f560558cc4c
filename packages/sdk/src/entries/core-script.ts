// `rivulet-core.js`: the page's half of the engine with all plugins, for the leader tab or an app.

import { Client } from "../client/client.ts";
import type { ClientEnvironment } from "../client/environment.ts";
import type { GivenOptions } from "../client/options.ts";
import * as plugins from "./plugins.ts";

export { VERSION as version } from "../base/version.ts";
export { browserEnvironment } from "../client/environment.ts";

export function createClient(options: GivenOptions, environment: ClientEnvironment): Client {
  return new Client(options, environment, plugins);
}
