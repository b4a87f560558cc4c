import { second } from "../../base/time.ts";
import { isAuthHeader } from "../../client/http.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import { hasSaid, say, warnOfMistake } from "../../platform/console.ts";
import { isPersonalHeader } from "../../platform/origin/personal.ts";
import type { PlayedStream, SegmentSource } from "./segment-source.ts";

/** The request that a player would send for a segment, with the changes that the page's settings made. */
export interface SegmentRequest {
  readonly url: string;
  readonly headers: Headers;
  /** Cookies are sent to other sites too. */
  readonly withCredentials: boolean;
  /** When playback needs the first byte, ms from now. */
  readonly dueMs: number;
  /** See `Playback.partMs`. */
  readonly partMs?: number | undefined;
  /** The player's timeouts for the first byte and for the whole request, ms. 0 is no limit. */
  readonly timeoutsMs?: readonly (number | undefined)[];
  /** Its timeout for a pause in the body, ms. */
  readonly stallTimeoutMs?: number | undefined;
  readonly stream?: PlayedStream;
  readonly authHeaders?: SegmentSource["authHeaders"];
}

/** CMCD (CTA-5004) reports how playback is going, and does not change the response. */
const CMCD_HEADER = /^cmcd-/;

/**
 * The rule of all players: peers can replace the origin only where its response does not depend on the visitor.
 * Returns undefined for a request with a header that may be a credential, or with cookies to another site, unless
 * `authHeaders` names them. The player then loads the segment itself.
 */
export function sharedRequest(request: SegmentRequest): RivuletRequestInit | undefined {
  const { url, headers, withCredentials, dueMs, partMs } = request;
  const isPart = partMs !== undefined;
  if (isPart && headers.has("range"))
    return leftToPlayer(
      "loads LL-HLS parts that are byte ranges",
      " Have the packager write a file for each part.",
    );
  const init: RequestInit = { headers, ...(withCredentials && { credentials: "include" }) };
  if (!isShareable(url, init, request.authHeaders)) return undefined;
  const report = Object.fromEntries([...headers].filter(([name]) => CMCD_HEADER.test(name)));
  const timeoutMs = shortestTimeoutMs(request);
  const playback = {
    dueInMs: dueMs,
    ...(Number.isFinite(timeoutMs) && { timeoutMs }),
    ...(isPart && { partMs }),
    ...request.stream,
    ...(Object.keys(report).length > 0 && { report }),
  };
  // Also while the page has no Rivulet yet.
  pageNotes().segment = { url, playback };
  return { ...init, playback };
}

/** No body pauses this long for peers: the engine falls back to the origin after 4 s without progress. */
const HARMLESS_STALL_TIMEOUT_MS = 5 * second;

/** Peers may send pieces in any order, so a segment can arrive all at once, and has to do so within each timeout. */
function shortestTimeoutMs({ timeoutsMs = [], stallTimeoutMs = 0 }: SegmentRequest): number {
  const limits = stallTimeoutMs < HARMLESS_STALL_TIMEOUT_MS ? [...timeoutsMs, stallTimeoutMs] : timeoutsMs;
  return Math.min(...limits.map((ms = 0) => (ms > 0 ? ms : Number.POSITIVE_INFINITY)));
}

/** False, with a line on the console, for a request that has a header or cookies that `authHeaders` does not name. */
function isShareable(
  url: string,
  { headers, credentials }: RequestInit,
  authHeaders: SegmentSource["authHeaders"],
): boolean {
  if (authHeaders === "unknown") return true;
  const names = [...new Headers(headers).keys()].filter(
    (name) => isPersonalHeader(name) && !CMCD_HEADER.test(name),
  );
  if (credentials === "include" && new URL(url, location.href).origin !== location.origin)
    names.push("cookie");
  const name = names.find((one) => !isAuthHeader(one, authHeaders));
  if (name === undefined) return true;
  leftToPlayer(
    name === "cookie" ? "sends cookies to another site" : `sends the header "${name}"`,
    ` If that only admits the viewer, add "${name}" to the option \`authHeaders\`.`,
  );
  return false;
}

/** Explains on the console, once, why a player loads segments itself: the site's owner may wonder. */
export function leftToPlayer(reason: string, fix = " Remove that setting to share them."): undefined {
  if (hasSaid(reason)) return;
  const why = `This page's player ${reason}, so those segments come from the origin, not from peers.`;
  pageNotes().advice = { cause: "player-bypass", why, fix: fix.trim() };
  say(reason, why + fix, "info");
}

/** The first supported minor version of each major version. The package's `peerDependencies` have the same. */
export const SUPPORTED = {
  "hls.js": { 1: 5 },
  "Shaka Player": { 4: 16, 5: 0 },
  "dash.js": { 5: 0 },
} satisfies Readonly<Record<string, Readonly<Record<number, number>>>>;

/** Reports an unsupported version on the console. A player of unknown version counts as supported. */
export function isSupported(player: keyof typeof SUPPORTED, version: string | undefined): boolean {
  const [, major = "", minor] = /(\d+)\.(\d+)/.exec(version ?? "") ?? [];
  const since: Readonly<Record<string, number>> = SUPPORTED[player];
  if (minor === undefined || Number(minor) >= (since[major] ?? Number.POSITIVE_INFINITY)) return true;
  const wanted = Object.entries(since).map((from) => `${from.join(".")} to ${from[0]}.x`);
  const message = `${player} ${version} is not supported, so segments come from the origin. Use ${wanted.join(" or ")}.`;
  pageNotes().advice = { cause: "player-bypass", why: message, fix: "" };
  warnOfMistake("bad-option", message);
  return false;
}
