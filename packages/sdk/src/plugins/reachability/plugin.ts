import type { Hooks, Plugin, PluginSession } from "../../client/session/plugin.ts";
import { provided } from "../../client/session/plugin.ts";
import { PROBE } from "../../protocol/signaling/introduce.ts";
import { diagnose, type FailedDial, peersUnreachable } from "./diagnosis.ts";
import { DialLog } from "./dial-log.ts";

export const reachability: Plugin = { start };

/**
 * Reports once when dials fail before the page has had any peer. Without a peer all signals pass
 * discovery, which is in the page wherever the engine runs.
 */
function start(session: PluginSession): Hooks {
  const { parts } = session;
  const { discovery } = parts;
  let log: DialLog | undefined = new DialLog({
    probe: (to, content) => discovery.introduce({ to, content, ...PROBE }),
    onFailed: (dials) => {
      stop();
      report(dials, session);
    },
  });
  const stop = () => {
    log?.forget();
    log = undefined;
  };
  // A dial that a new policy ends, on either side, has not failed.
  parts.policy.onChange(() => log?.forget());

  // Signals are lost while discovery is down.
  const isDown = () => discovery.state === "down" || discovery.state === "off";
  return {
    onState: () => isDown() && log?.forget(),
    onSignalSent: (message) => isDown() || log?.signal("local", message.to, message),
    onSignal: (message) => log?.signal("remote", message.from, message),
    onUnknownPeer: (peer) => log?.forget(peer),
    onEvent: ({ type }) => type === "peer-connected" && stop(),
    close: stop,
  };
}

/** Tells the page and the server why no peer could be reached. */
function report(dials: readonly FailedDial[], { parts, hooks }: PluginSession): void {
  const { options, environment, conditions, discovery, problem } = parts;
  const servers = environment.iceServers?.(options.iceServers)() ?? options.iceServers;
  const cause = diagnose(dials, {
    urls: servers.flatMap(({ urls }) => urls),
    relayOnly: conditions.relayOnly || options.iceTransportPolicy === "relay",
  });
  for (const hook of hooks) hook.onUnreachable?.(cause);
  discovery.server?.reportUnreachable?.(cause);
  problem(peersUnreachable(cause, provided(hooks, "nat")?.kind));
}
