/**
 * Rivulet is a peer-to-peer CDN: browsers fetch a site's assets and video from each other over WebRTC, verify them by
 * hash, and fall back to the origin. `new Rivulet({ signal })` starts it; its `fetch` replaces the global one.
 *
 * This entry is one file, for bundlers that cannot split their output. `@rivulet/sdk/lazy` loads the engine on demand.
 * contributing/architecture.md explains the folders.
 *
 * @packageDocumentation
 */

import type { Environment } from "../client/environment.ts";
import type { GivenOptions } from "../client/options.ts";
import { AppRivulet, destroyInstances, instances } from "../page/app/app-rivulet.ts";
import { isOldBrowser } from "../platform/guard.ts";
import { forget as deleteStored } from "../site/forget.ts";
import { togglePanel } from "./panel-script.ts";
import { loader } from "./whole-loader.ts";

export * from "./common-exports.ts";

export class Rivulet extends AppRivulet {
  /** Never throws: a bad option rejects `ready` and emits `problem`. */
  constructor(options: GivenOptions, environment?: Environment) {
    super(loader, options, environment);
  }
}

/**
 * Destroys the page's instances, and deletes all that Rivulet has stored in this browser. Other tabs continue until they are
 * closed.
 */
export async function forget(): Promise<void> {
  await destroyInstances();
  // Nothing was stored there.
  if (!isOldBrowser()) await deleteStored();
}

/** Shows or hides the debug panel of the newest instance. With `@rivulet/sdk/lazy`, Alt+Shift+R does so too. */
export async function panel(): Promise<void> {
  togglePanel([...instances].pop());
}
