// `rivulet-core.js`: the page's half of the engine with all plugins, for the leader tab or an app.

import { browserEnvironment, type Environment } from "../client/environment.ts";
import type { GivenOptions } from "../client/options.ts";
import { Rivulet as Client } from "../client/rivulet.ts";
import * as plugins from "./plugins.ts";

export { VERSION as version } from "../base/version.ts";
export { browserEnvironment };

export class Rivulet extends Client {
  constructor(options: GivenOptions, environment?: Environment) {
    super(options, environment, { plugins });
  }
}
