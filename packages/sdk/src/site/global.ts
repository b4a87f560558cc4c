import type { RivuletError } from "../base/errors.ts";
import type { GivenOptions } from "../client/options.ts";
import type { SharedRivulet } from "./tabs/shared-rivulet.ts";

/** For pages that create their own instances. All instances for one manifest share one engine. */
declare class PageRivulet extends SharedRivulet {
  constructor(options: GivenOptions);
}

/** What `rivulet.js` leaves on the page as `window.Rivulet`. */
export interface RivuletGlobal {
  /** The release of `rivulet.js`, such as `1.2.3`. */
  readonly version: string;
  readonly Rivulet: typeof PageRivulet;
  readonly RivuletError: typeof RivuletError;
  /** The instance that serves the page; undefined when an attribute was wrong. */
  current: SharedRivulet | undefined;
  /** True once the Service Worker answers this page's requests; false when there is none, or it will not. */
  controlled: Promise<boolean>;
  /** The visitor agreed. With `data-consent="required"` nothing happens before. */
  allow(): void;
  /** Ends the instance, and removes what is stored and the Service Worker. */
  forget(): Promise<void>;
  /** Shows or hides the debug panel. */
  panel(): Promise<void>;
}
