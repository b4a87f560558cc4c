import type { ContentId, PeerId } from "../../../base/ids.ts";
import type { Input } from "../../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../../engine/ports.ts";
import { abortable } from "../../../platform/timers.ts";
import { GuardedTracker, type SwarmTitle } from "../../admission/guarded-tracker.ts";
import type { Logins } from "../../admission/logins.ts";
import type { OpenWithToken } from "../../admission/renewing-tracker.ts";
import { Tokens } from "../../admission/tokens.ts";
import type { Environment } from "../../environment.ts";
import type { CheckedOptions } from "../../options.ts";
import { isOfService } from "./titles.ts";

/** The engine and its swarms, which exist later than the tracker. */
interface GuardedSession {
  readonly input: (input: Input) => void;
  readonly peers: () => readonly { readonly peer: PeerId }[];
  readonly titleOf: (swarm: ContentId) => SwarmTitle | undefined;
}

interface GuardParts {
  readonly options: Pick<CheckedOptions, "signal" | "token">;
  readonly fetch: Environment["fetch"];
  readonly logins: Logins;
}

/** What the option `authHeaders` adds to a page: the viewer's token for Rivulet's servers, and its login for the origin. */
export class Guard {
  readonly #parts: GuardParts;
  readonly #tokens: Tokens;
  #tracker: GuardedTracker | undefined;
  #session: GuardedSession | undefined;

  constructor(parts: GuardParts) {
    this.#parts = parts;
    this.#tokens = new Tokens(parts.options.token);
  }

  attach(session: GuardedSession): void {
    this.#session = session;
  }

  tracker(open: OpenWithToken, events: TrackerEvents): Tracker {
    this.#tracker = new GuardedTracker(
      {
        open,
        tokens: this.#tokens,
        titleOf: (swarm) => this.#session?.titleOf(swarm),
        isConnected: (id) => !!this.#session?.peers().some(({ peer }) => peer === id),
        admit: (peer, contents) => this.#session?.input({ type: "admitted", peer, contents }),
      },
      events,
    );
    return this.#tracker;
  }

  /** See `GuardedTracker.review`. */
  review(): void {
    this.#tracker?.review();
  }

  /** See `GuardedTracker.played`. */
  played(content: ContentId): void {
    this.#tracker?.played(content);
  }

  /** Fetches a manifest, chain entries or a segment list. The service gets the token, and an origin its own login. */
  readonly fetch = async (url: string, init: RequestInit = {}): Promise<Response> => {
    const { fetch, logins } = this.#parts;
    if (!isOfService(url, this.#parts.options.signal)) return fetch(url, logins.added(url, init));
    const send = (token: string) => {
      const headers = new Headers(init.headers);
      headers.set("authorization", `Bearer ${token}`);
      return fetch(url, { ...init, headers, credentials: "omit" });
    };
    const signal = init.signal ?? undefined;
    const token = await abortable(this.#tokens.current(), signal);
    const response = await send(token);
    if (response.status !== 401 && response.status !== 403) return response;
    const next = await abortable(this.#tokens.fresh(), signal);
    return next === token ? response : send(next);
  };
}
