import type { OpenWithToken } from "../../client/admission/guarded-tracker.ts";
import { GuardedTracker } from "../../client/admission/guarded-tracker.ts";
import { Tokens } from "../../client/admission/tokens.ts";
import type { Hooks, Plugin, PluginSession } from "../../client/session/plugin.ts";
import type { SessionContext } from "../../client/session/session-parts.ts";
import type { Tracker, TrackerEvents } from "../../engine/ports.ts";
import { sha256 } from "../../platform/crypto.ts";
import { abortable } from "../../platform/timers.ts";
import { isOfService, titleOf } from "./titles.ts";

export const admission: Plugin = { setUp: (context) => context.options.authHeaders && setUp(context) };

/** What the option `authHeaders` adds to a page: the viewer's token for Rivulet's servers, and its login for the origin. */
function setUp(context: SessionContext): Hooks {
  const { options, environment, logins } = context;
  const tokens = new Tokens(options.token);
  let guarded: GuardedTracker | undefined;
  let session: PluginSession | undefined;

  /** Fetches a manifest, chain entries or a segment list. The service gets the token, and an origin its own login. */
  async function fetch(url: string, init: RequestInit = {}): Promise<Response> {
    if (!isOfService(url, options.signal)) return environment.fetch(url, logins.added(url, init));
    const send = (token: string) => {
      const headers = new Headers(init.headers);
      headers.set("authorization", `Bearer ${token}`);
      return environment.fetch(url, { ...init, headers, credentials: "omit" });
    };
    const signal = init.signal ?? undefined;
    const token = await abortable(tokens.current(), signal);
    const response = await send(token);
    if (response.status !== 401 && response.status !== 403) return response;
    const next = await abortable(tokens.fresh(), signal);
    return next === token ? response : send(next);
  }

  function tracker(open: OpenWithToken, events: TrackerEvents): Tracker {
    guarded = new GuardedTracker(
      {
        open,
        tokens,
        sha256,
        titleOf: (swarm) => titleOf(swarm, session?.contents.all ?? [], context),
        isConnected: (id) => !!session?.engine.peers().some(({ peer }) => peer === id),
        admit: (peer, contents) => session?.engine.input({ type: "admitted", peer, contents }),
      },
      events,
    );
    return guarded;
  }

  return {
    admission: { fetch, tracker },
    onStart(started) {
      session = started;
    },
    onMeeting: () => guarded?.review(),
    onSegment: (content) => guarded?.played(content),
  };
}
