import type { RivuletError } from "../../base/errors.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { BaseRivulet } from "../base-rivulet.ts";

/** For pages that create their own instances. All instances for one manifest share one engine. */
declare class PageRivulet extends BaseRivulet {
  constructor(options: GivenOptions);
}

/** What `rivulet.js` exposes as `window.Rivulet`. */
export interface RivuletGlobal {
  /** The release of `rivulet.js`, such as `1.2.3`. */
  readonly version: string;
  /** The class. A tag without `data-` attributes creates no instance; instances of one manifest share an engine. */
  readonly Rivulet: typeof PageRivulet;
  readonly RivuletError: typeof RivuletError;
  /** The instance that serves the page; undefined when an attribute is invalid. */
  current: BaseRivulet | undefined;
  /** True once the Service Worker controls this page; false when there is none, or it will not take control. It waits for no peer. */
  controlled: Promise<boolean>;
  /** Reports the visitor's consent. With `data-consent="required"`, Rivulet does nothing until then. */
  allow(): void;
  /** Destroys the instance, clears Rivulet's storage, discards received shares and unregisters its Service Worker. Other tabs continue until they are closed. */
  forget(): Promise<void>;
  /** Shows or hides the debug panel. */
  panel(): Promise<void>;
}
