import { attempt } from "../../base/attempt.ts";
import type { Emitter } from "../../base/emitter.ts";
import { RivuletError } from "../../base/errors.ts";
import type { RivuletEvents } from "../../client/events.ts";
import { downloadUnverified } from "../../client/manifest/manifest-loader.ts";
import { serviceUrl } from "../../client/media/service-offer.ts";
import type { GivenOptions } from "../../client/options.ts";
import type { SegmentQuery } from "../../content/segment-query.ts";
import { say, warnInConsole } from "../../platform/console.ts";
import type { Identity } from "../../platform/crypto.ts";
import { marked } from "../../platform/origin/mark.ts";
import { hasOtherLoader, type Versioned } from "../../platform/other-release.ts";
import { cannotConnect, refusal } from "../../platform/tracker/connection.ts";
import { nativePlayback } from "../../protocol/advice/player-advice.ts";
import { asProblem } from "../../protocol/advice/problems.ts";
import { blockedByCsp } from "../../protocol/advice/server-advice.ts";
import type { WelcomeMessage } from "../../protocol/signaling/index.ts";
import { suggestRules } from "../../segments/token-hint.ts";
import { notBesidePlaylist, notListed } from "../../segments/unlisted.ts";
import type { BlockingCause } from "../blocking-cause.ts";

const DESTROYED =
  "A player uses a destroyed Rivulet, so nothing is shared. Destroy only the player, or call setPeers(false) to turn peers off.";

/** See `Visit`. */
interface BlockedVisit extends Versioned {
  readonly options: GivenOptions;
  readonly isWanted: boolean;
  readonly page: { readonly signal: AbortSignal; readonly emitter: Emitter<RivuletEvents> };
  readonly waiting:
    | {
        readonly presence: {
          readonly identity: Promise<Identity> | undefined;
          readonly welcome: WelcomeMessage | undefined;
        };
      }
    | undefined;
  wake(): void;
}

/** Reports a cause as the engine would: on the console, and as a `problem`. */
export async function explain(cause: BlockingCause, visit: BlockedVisit): Promise<void> {
  if (hasOtherLoader(visit)) return;
  // The video still plays, so nobody would notice.
  if (cause.is === "destroyed") return say("destroyed", DESTROYED);
  const error = await errorOf(cause, visit);
  // An engine finds all others again.
  const isLeftToEngine = visit.isWanted && cause.is !== "native-playback";
  if (!error || isLeftToEngine || visit.page.signal.aborted) return;
  warnInConsole(error);
  visit.page.emitter.emit("problem", error);
}

async function errorOf(
  cause: Exclude<BlockingCause, { is: "destroyed" }>,
  visit: BlockedVisit,
): Promise<RivuletError | undefined> {
  switch (cause.is) {
    case "native-playback":
      return asProblem("segments-unlisted", nativePlayback());
    case "refused":
      return refusal(cause.message);
    case "cannot-connect":
      return socketError(visit.options, cause.error);
    case "no-manifest":
      // If it loads this time, the engine can share.
      return (await manifestError(cause.manifest)) ?? void visit.wake();
    case "unlisted": {
      const { manifest: url, segment } = cause;
      const error = await manifestError(url);
      return error
        ? notBesidePlaylist(cause, error, visit.waiting?.presence.welcome?.manifests)
        : notListed(segment, [{ file: { url }, manifest: {} }]);
    }
    case "own-tokens":
      return void reportToken(cause, visit).catch(() => undefined);
    default:
      return cause satisfies never;
  }
}

/** Where a CSP blocks a WebSocket, Firefox throws this error, and Chromium none. */
function socketError({ signal = "" }: GivenOptions, cause: unknown): RivuletError {
  if (Object(cause).name !== "NS_ERROR_CONTENT_BLOCKED") return cannotConnect(signal, cause);
  return asProblem("signaling-refused", blockedByCsp(new URL(signal).origin), cause);
}

async function manifestError(url: string): Promise<RivuletError | undefined> {
  try {
    const file = { url, fetch: (url: string, init: RequestInit) => fetch(marked(url), init) };
    const text = new TextDecoder().decode((await downloadUnverified(file)).bytes);
    if (Array.isArray(attempt(() => JSON.parse(text).resources))) return undefined;
    return new RivuletError(
      "manifest-malformed",
      `${url} is not a file that \`rivulet manifest\` generates.`,
    );
  } catch (error) {
    return error as RivuletError;
  }
}

/** The server's status page then gives the same hint. */
async function reportToken(
  { playlist, segment }: BlockingCause & { readonly is: "own-tokens" },
  { options, waiting }: BlockedVisit,
): Promise<void> {
  const token = suggestRules(segment);
  const identity = await waiting?.presence.identity;
  if (!identity) return;
  const query: SegmentQuery = {
    viewer: identity.peer,
    wanted: [],
    loaded: [],
    token,
  };
  const url = serviceUrl(options.signal ?? "", "/segments", { playlist });
  await fetch(marked(url), { method: "POST", body: JSON.stringify(query) });
}
