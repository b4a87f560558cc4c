import type { Environment } from "../../client/environment.ts";
import type { GivenOptions } from "../../client/options.ts";
import { webRtcSupported } from "../../platform/webrtc/support.ts";
import { BaseRivulet } from "../base-rivulet.ts";
import { isPlain } from "../plain-options.ts";
import { refuseOldBrowser, standIn } from "../stand-in.ts";
import { type AppLoader, AppVisit } from "./app-visit.ts";

/** The page's instances that are not destroyed, the newest last. */
export const instances = new Set<AppRivulet>();

/** The class of both modules, which differ in their loader. Each instance has an engine of its own. */
export class AppRivulet extends BaseRivulet {
  /** @internal Its types would bring all of start-up into the published ones. */
  constructor(loader: AppLoader, options: GivenOptions, environment: Environment | undefined) {
    try {
      refuseOldBrowser();
      const visit = new AppVisit(loader, options, environment);
      super(visit);
      // Node.js with WebRTC has no first frame to wait for.
      const isPeerWithoutPage = environment || (!globalThis.document && webRtcSupported());
      if (isPeerWithoutPage || loader.hasEngine) visit.wake();
      if (isPeerWithoutPage) visit.allow();
      else visit.start(options, isPlain(options));
      // A server that renders the page has nothing that URLs could be relative to.
      if (visit.isOriginOnly && !visit.pageUrl) this.prefetch = () => undefined;
      // A server may create one for each request.
      if (globalThis.document) instances.add(this);
    } catch (cause) {
      return standIn(new.target, cause);
    }
  }

  override destroy(): Promise<void> {
    instances.delete(this);
    return super.destroy();
  }
}

export async function destroyInstances(): Promise<void> {
  await Promise.all([...instances].map((rivulet) => rivulet.destroy()));
}
