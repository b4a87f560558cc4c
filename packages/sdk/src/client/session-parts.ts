import type { Emitter } from "../base/emitter.ts";
import type { RivuletError } from "../base/errors.ts";
import type { PeerId } from "../base/ids.ts";
import type { Conditions } from "../platform/conditions.ts";
import type { PausableTracker } from "../platform/tracker/discovery.ts";
import type { CreateEngine } from "../runtime/running-engine.ts";
import type { Account } from "./account.ts";
import type { DebugLog } from "./debug-log.ts";
import type { Environment } from "./environment.ts";
import type { RivuletEvents } from "./events.ts";
import type { LoadExtension } from "./extensions/index.ts";
import type { PageNetwork } from "./extensions/overlay/index.ts";
import type { ManifestSources } from "./manifest/manifest-sources.ts";
import type { CheckedOptions } from "./options.ts";
import type { Guard } from "./plugins/admission/index.ts";
import type { PageNat } from "./plugins/nat/page-nat.ts";
import type { PagePolicy } from "./plugins/policy/page-policy.ts";
import type { DialCounts } from "./plugins/reports/index.ts";
import type { QualityLog } from "./quality/quality-log.ts";
import type { Reporter } from "./reporter.ts";
import type { ServiceOffer } from "./streams/service-offer.ts";
import type { Unreachable } from "./unreachable.ts";

/** What a session is made of, once its first manifest is loaded; see `startSession`. */
export interface SessionParts {
  readonly options: CheckedOptions;
  readonly environment: Environment;
  readonly emitter: Emitter<RivuletEvents>;
  readonly debug: DebugLog;
  /** Reports a non-fatal error on the console and as an event. */
  readonly problem: (error: RivuletError) => void;
  readonly extension: LoadExtension;
  readonly conditions: Conditions;
  readonly policy: PagePolicy;
  readonly nat: PageNat;
  readonly sources: ManifestSources;
  readonly createEngine: CreateEngine;
  readonly peer: PeerId;
  /** Undefined without the option `authHeaders`. */
  readonly guard: Guard | undefined;
  readonly quality: QualityLog;
  readonly account: Account;
  readonly dials: DialCounts;
  readonly reporter: Reporter;
  readonly offer: ServiceOffer;
  readonly signaling: PausableTracker;
  /** Undefined without super peers. */
  readonly network: Promise<PageNetwork | undefined>;
  /** Undefined where nothing may be kept for the next page. */
  readonly unreachable: Unreachable | undefined;
  /** How long to expect peers from a signaling server that is not connected yet, ms. 0: expect none. */
  readonly trackerGraceMs: number;
}
