/**
 * Why a page saves nothing, in the order in which to fix them: each hides those after it. Reports and `/status.json` have these
 * names.
 */
export const CAUSES = [
  "no-webrtc",
  "not-running",
  "no-cors",
  "csp",
  "server-unreachable",
  "origin-refused",
  "websocket-refused",
  "adapter-missing",
  "adapter-too-early",
  "player-too-early",
  "unknown-player",
  "native-playback",
  "player-bypass",
  "private-segments",
  "access-refused",
  "urls-differ",
  "service-off",
  "not-mapped",
  "no-hashes",
  "plain-video",
  "file-query",
  "file-unlisted",
  "personal-request",
  "login-required",
  "file-redirected",
  "file-differs",
  "file-preloaded",
  "player-no-cors",
  "player-unmarked",
  "request-too-early",
  "worker-too-early",
  "peers-unreachable",
  "short-buffer",
  "hashing-paused",
  "own-tabs",
] as const;
export type CauseName = (typeof CAUSES)[number];

/** One cause and its fix, for the site's owner. */
export interface Advice<Name = CauseName> {
  readonly cause: Name;
  readonly why: string;
  /** Empty where `why` is an error's message, which has the fix. */
  readonly fix: string;
}
