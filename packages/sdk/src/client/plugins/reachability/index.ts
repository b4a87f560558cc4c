import type { Emitter } from "../../../base/emitter.ts";
import type { RivuletError } from "../../../base/errors.ts";
import type { DialId } from "../../../base/ids.ts";
import type { Tracker, TrackerEvents } from "../../../engine/ports.ts";
import type { Conditions } from "../../../platform/conditions.ts";
import { forwarding, tapped } from "../../../platform/tracker/forwarding.ts";
import type { Environment } from "../../environment.ts";
import type { RivuletEvents } from "../../events.ts";
import type { CheckedOptions } from "../../options.ts";
import type { PageNat } from "../nat/page-nat.ts";
import type { PagePolicy } from "../policy/page-policy.ts";
import { diagnose, peersUnreachable } from "./diagnosis.ts";
import { DialLog } from "./dial-log.ts";

type OpenTracker = (events: TrackerEvents) => Tracker;

interface ReachabilityParts {
  readonly options: Pick<CheckedOptions, "iceServers" | "iceTransportPolicy">;
  readonly environment: Pick<Environment, "iceServers">;
  readonly conditions: Pick<Conditions, "relayOnly">;
  readonly policy: Pick<PagePolicy, "onChange">;
  readonly nat: Pick<PageNat, "kind">;
  readonly emitter: Emitter<RivuletEvents>;
  readonly problem: (error: RivuletError) => void;
}

/** Peers of all releases ignore a candidate of an unknown dial; the tracker says `unknown-peer` if the peer has left. */
const PROBE = { dial: "0".repeat(16) as DialId, signal: { type: "candidate" } };

/**
 * Wraps a tracker, and reports once when dials fail before the page has had any peer. Without a peer all signals pass
 * the tracker, which is in the page wherever the engine runs.
 */
export function watchReachability(parts: ReachabilityParts, open: OpenTracker): OpenTracker {
  const { options, environment, conditions, emitter, problem } = parts;
  let tracker: Tracker | undefined;
  let log: DialLog | undefined = new DialLog({
    probe: (to, content) => tracker?.introduce({ to, content, ...PROBE }),
    onFailed: (dials) => {
      stop();
      const servers = environment.iceServers?.(options.iceServers)() ?? options.iceServers;
      const cause = diagnose(dials, {
        urls: servers.flatMap(({ urls }) => urls),
        relayOnly: conditions.relayOnly || options.iceTransportPolicy === "relay",
      });
      tracker?.reportUnreachable?.(cause);
      problem(peersUnreachable(cause, parts.nat.kind));
    },
  });
  const stop = () => {
    log?.forget();
    log = undefined;
  };
  emitter.on("peer-connected", stop);
  // A dial that a new policy ends, on either side, has not failed.
  parts.policy.onChange(() => log?.forget());

  return (events) => {
    let isUp = true;
    // Signals are lost while the tracker is down.
    const down = () => {
      isUp = false;
      log?.forget();
    };
    tracker = open(
      tapped(events, {
        onUp: () => {
          isUp = true;
        },
        onDown: down,
        onIntroduction: (introduction) => log?.signal("remote", introduction.from, introduction),
        onUnknownPeer: (peer) => log?.forget(peer),
      }),
    );
    return tapped(forwarding(tracker), {
      introduce: (introduction) => {
        if (isUp) log?.signal("local", introduction.to, introduction);
      },
      close: down,
    });
  };
}
