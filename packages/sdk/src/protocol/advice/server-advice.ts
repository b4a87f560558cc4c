// The words for mistakes in the set-up of the signaling server or the CDN.

import type { ManifestServiceInfo } from "../signaling/welcome.ts";
import type { Advice } from "./causes.ts";

export function noCors(host = "The video's host", page = "*", what = "the video"): Advice {
  return {
    cause: "no-cors",
    why: `${host} sends ${what} without Access-Control-Allow-Origin.`,
    fix: `Send "Access-Control-Allow-Origin: ${page === "null" ? "*" : page}" from that host, once, and purge its cache.`,
  };
}

export function blockedByCsp(server = "wss://SERVER"): Advice {
  return {
    cause: "csp",
    why: "The page's Content Security Policy (CSP) blocks the signaling server.",
    fix: `Add ${server} and ${server.replace(/^ws/, "http")} to its connect-src.`,
  };
}

export function serverUnreachable(server = "its URL"): Advice {
  return {
    cause: "server-unreachable",
    why: `No signaling server responds at ${server}.`,
    fix: "Start rivulet-signal there, or correct the page's signal URL.",
  };
}

export function originRefused(page = "ORIGIN"): Advice {
  return {
    cause: "origin-refused",
    why: `The signaling server refuses pages of ${page}.`,
    fix:
      page === "null"
        ? "No flag admits a sandboxed frame or an ordinary file: page. Serve the page from https, and add allow-same-origin to its sandbox."
        : `Start it with --allow-origin ${page}`,
  };
}

export function websocketRefused(): Advice {
  return {
    cause: "websocket-refused",
    why: "The signaling server responds, but the page's WebSocket is refused.",
    fix: "Let your proxy forward WebSocket upgrades. If it does, the server's log names the limit or the token at fault.",
  };
}

/** `segment`: without its query, which may be a credential. */
export function privateSegments(segment: string, header: string): Advice {
  return {
    cause: "private-segments",
    why: `${segment} has "${header}", so viewers may get different bytes.`,
    fix: "If all get the same, remove the header, or name its folder in --manifest-share-private. With your own manifest, set shareBehindLogin.",
  };
}

/** `segment`: likewise. `result`: what the origin responded with. */
export function accessRefused(segment: string, result: string): Advice {
  return {
    cause: "access-refused",
    why: `The access check, a request for one byte of ${segment}, got ${result}.`,
    fix: "If this viewer may play that segment, make the CDN accept range requests for it.",
  };
}

/** `folder`: the URL of the video's folder. */
export function serviceOff(folder = "URL"): Advice {
  return {
    cause: "service-off",
    why: "The segments have no hashes: the signaling server hashes no video, and there is no rivulet.json beside the playlist.",
    fix: `Start the server with --origin-map ${folder}=FOLDER, or with --origins ${originOf(folder)} if it cannot read the files.`,
  };
}

/** A welcome has the hosts of the server's map, and not its paths, which may be secret. */
export function notMapped(
  folder: string,
  { origins, mapped }: Pick<ManifestServiceInfo, "origins" | "mapped">,
): Advice {
  const host = originOf(folder);
  return {
    cause: "not-mapped",
    why: `The signaling server hashes video of ${origins.join(", ")}, but this one is on ${host}.`,
    fix: `Load it from there, or ${mapped ? `give the server's map the prefix ${folder}` : `add ${host} to the server's origins`}.`,
  };
}

/** `flags`: see `UrlDifference`. */
export function urlsDiffer(
  flags = "--manifest-ignore-path or --manifest-ignore-query, as its log says",
): Advice {
  return {
    cause: "urls-differ",
    why: "Viewers load the same segments under different URLs, so they cannot share them.",
    fix: `If the part that differs only names the viewer, start the signaling server with ${flags}`,
  };
}

/** `message`: the service's own, which has the fix. */
export function serviceRefused(status: number, message = ""): Advice {
  return {
    cause: "no-hashes",
    why: `The segments have no hashes. The manifest service returned HTTP ${status}.`,
    fix: message,
  };
}

export function hashingPaused(): Advice {
  return {
    cause: "hashing-paused",
    why: "The signaling server has paused hashing this video, because its downloads cost more than peers saved.",
    fix: "Let it read the files with --origin-map, which costs no downloads.",
  };
}

function originOf(url: string): string {
  return url.split("/", 3).join("/");
}
