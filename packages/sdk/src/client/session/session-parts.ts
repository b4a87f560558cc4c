import type { Emitter } from "../../base/emitter.ts";
import type { RivuletError } from "../../base/errors.ts";
import type { PeerId } from "../../base/ids.ts";
import type { Discovery } from "../../platform/tracker/discovery.ts";
import type { CreateEngine } from "../../runtime/running-engine.ts";
import type { Logins } from "../admission/logins.ts";
import type { DebugLog } from "../debug-log.ts";
import type { ClientEnvironment } from "../environment.ts";
import type { RivuletEvents } from "../events.ts";
import type { ServiceOffer } from "../media/service-offer.ts";
import type { CheckedOptions } from "../options.ts";
import type { PageStorage } from "../page-storage.ts";
import type { PageConditions } from "../policy/page-conditions.ts";
import type { Policy } from "../policy/sharing.ts";
import type { Switches } from "../policy/switches.ts";
import type { TabHints } from "../prefetch-hints.ts";
import type { QualityLog } from "../quality/quality-log.ts";
import type { Account } from "../stats/account.ts";
import type { Unreachable } from "../unreachable.ts";
import type { ManifestSources } from "./manifest-sources.ts";

/** What a `Client` gives to each of its sessions. */
export interface InstanceParts {
  readonly options: CheckedOptions;
  readonly environment: ClientEnvironment;
  /** Each is a `Plugin`, a type that cannot be imported here without a cycle. */
  readonly plugins: Readonly<Record<string, object>>;
  readonly emitter: Emitter<RivuletEvents>;
  readonly debug: DebugLog;
  /** Reports a non-fatal error on the console and as an event. */
  readonly problem: (error: RivuletError) => void;
  readonly account: Account;
  readonly quality: QualityLog;
  readonly logins: Logins;
  readonly switches: Switches;
  /** The playlists that were given to `stopSeeding`, and that no player has requested since. */
  readonly stoppedTitles: ReadonlySet<string | undefined>;
  /** By tab. */
  readonly hints: ReadonlyMap<object, TabHints>;
  /** Call for a change of the stats that comes with neither bytes nor an event. */
  readonly statsChanged: () => void;
}

/** What there is of a session before its manifest is fetched. */
export interface SessionContext extends InstanceParts {
  readonly conditions: PageConditions;
  readonly peer: PeerId;
  readonly offer: ServiceOffer;
  readonly discovery: Discovery;
  /** Undefined where nothing may outlive the page. */
  readonly storage: PageStorage | undefined;
  /** For what is learned through the signaling server. Also undefined for a visitor who has refused peers. */
  readonly signalingStorage: PageStorage | undefined;
}

/** What a session is made of, once its first manifest is loaded; see `startSession`. */
export interface SessionParts extends SessionContext {
  readonly policy: Policy;
  readonly sources: ManifestSources;
  readonly createEngine: CreateEngine;
  /** Undefined where nothing may be kept for the next page. */
  readonly unreachable: Unreachable | undefined;
  /** How long to expect peers from a signaling server that is not connected yet, ms. 0: expect none. */
  readonly trackerGraceMs: number;
}
