import { REASON_TEXTS } from "../signaling/reason-texts.ts";
import type { Advice, CauseName } from "./causes.ts";
import { fileDiffers, fileRedirected, loginRequired } from "./file-advice.ts";
import * as player from "./player-advice.ts";
import * as request from "./request-advice.ts";
import * as server from "./server-advice.ts";

const SEE_PAGE = "The page's console and `rivulet check` name the fix.";

const WITHOUT_DETAILS: Readonly<Record<CauseName, () => Omit<Advice, "cause">>> = {
  "no-webrtc": () => ({
    why: "The browser has no WebRTC, or it is turned off.",
    fix: "Your site cannot change that. These viewers load from the origin.",
  }),
  "not-running": () => ({
    why: "Rivulet cannot run in the page: it is on plain HTTP, or a script does not load.",
    fix: SEE_PAGE,
  }),
  "no-cors": server.noCors,
  csp: server.blockedByCsp,
  "server-unreachable": server.serverUnreachable,
  "origin-refused": server.originRefused,
  "websocket-refused": server.websocketRefused,
  "adapter-missing": player.adapterMissing,
  "adapter-too-early": player.adapterTooEarly,
  "player-too-early": () => ({
    ...player.playerTooEarly(),
    fix: "Put Rivulet's tags above the player's code, without defer or async.",
  }),
  "unknown-player": player.unknownPlayer,
  "native-playback": player.nativePlayback,
  "player-bypass": () => player.playerBypass("The page's console names the setting that causes this."),
  "private-segments": () => ({
    ...server.privateSegments("", ""),
    why: "Segments have Cache-Control: private or no-store, or a Vary such as Cookie, so viewers may get different bytes.",
  }),
  "access-refused": () => server.accessRefused("a later segment", "an error or another file"),
  "urls-differ": server.urlsDiffer,
  "service-off": server.serviceOff,
  "not-mapped": () => ({
    why: "The signaling server hashes video, but not on this video's host.",
    fix: SEE_PAGE,
  }),
  "no-hashes": () => ({ why: REASON_TEXTS["not-listed"].why, fix: SEE_PAGE }),
  "plain-video": player.plainVideo,
  "file-query": request.fileQuery,
  "file-unlisted": player.fileUnlisted,
  "personal-request": player.personalRequest,
  "login-required": loginRequired,
  "file-redirected": fileRedirected,
  "file-differs": fileDiffers,
  "file-preloaded": request.filePreloaded,
  "player-no-cors": request.playerWithoutCors,
  "player-unmarked": request.playerUnmarked,
  "request-too-early": request.requestTooEarly,
  "worker-too-early": request.workerTooEarly,
  "peers-unreachable": () => ({ why: REASON_TEXTS["no-route"].why, fix: REASON_TEXTS["no-route"].advice }),
  "short-buffer": player.shortBuffer,
  "hashing-paused": server.hashingPaused,
  "own-tabs": player.ownTabs,
};

/** The words for a cause that pages have reported. A report has no details, so no visitor can write advice for the owner. */
export function adviceForAudience(cause: CauseName): Advice {
  return { ...WITHOUT_DETAILS[cause](), cause };
}
