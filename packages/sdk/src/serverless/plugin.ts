import { superPeerTimeoutMs } from "../client/deadlines.ts";
import type { Hooks, Plugin } from "../client/session/plugin.ts";
import type { SessionContext } from "../client/session/session-parts.ts";
import { within } from "../platform/timers.ts";
import type { PageNetwork } from "./index.ts";

export const overlay: Plugin = { setUp };

/** Loads the overlay's extension for `superPeers`, as a second source of peers, and for a search. */
function setUp(context: SessionContext): Hooks {
  const { options, environment, discovery, problem } = context;
  const load = () => environment.extension("network") as Promise<typeof import("./index.ts")>;
  let loaded: PageNetwork | undefined;
  let network = Promise.resolve(loaded);
  let isClosed = false;
  return {
    async beforeConnect({ policy }) {
      if (options.superPeers.length === 0) return;
      network = load().then(({ PageNetwork }) => {
        loaded = new PageNetwork({ ...context, policy });
        return loaded;
      });
      if (!options.signal) return network;
      // The signaling server works without the overlay, whose script may be late or missing.
      network = network.catch((error) => void problem(error));
      return within(superPeerTimeoutMs(options), network);
    },
    openSources: (events, server) => loaded?.tracker(events, server),
    onStart: (session) => network.then(() => isClosed || loaded?.attach(session, session.engine, discovery)),
    search: async ({ manifests }, ...query) => (await load()).search({ network, manifests }, ...query),
    close() {
      isClosed = true;
    },
  };
}
