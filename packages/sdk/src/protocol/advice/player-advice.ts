// The words for mistakes in a page. Each is a function of its own, so that a script has only those that it uses.

import type { Advice } from "./causes.ts";

export type Library = "hls.js" | "Video.js" | "Shaka Player" | "dash.js";

const ADAPTER_SCRIPTS: Partial<Record<Library, string>> = {
  "hls.js": "rivulet-hls.js",
  "Video.js": "rivulet-videojs.js",
};
const ADAPTER_CALLS: Readonly<Record<Library, string>> = {
  "hls.js": "Create the player with new Hls(rivuletHls(rivulet)), from @rivulet/sdk/hls.",
  "Video.js": "Call rivuletVideojs(player, rivulet), from @rivulet/sdk/videojs.",
  "Shaka Player": "Call rivuletShaka(player, rivulet), from @rivulet/sdk/shaka, before load().",
  "dash.js": "Call rivuletDash(player, rivulet), from @rivulet/sdk/dash, before initialize().",
};

export function scriptMissing(): Advice {
  return {
    cause: "not-running",
    why: "The page has Rivulet's adapter, but not rivulet.js.",
    fix: "Add its tag, with data-signal, before the adapter's.",
  };
}

/** `hasTag`: the page has Rivulet as a script tag, and not as a module. */
export function adapterMissing(library?: Library, hasTag = false): Advice {
  const script = library && hasTag && ADAPTER_SCRIPTS[library];
  const call = library ? ADAPTER_CALLS[library] : "Add the adapter for that player; see docs/players.md.";
  return {
    cause: "adapter-missing",
    why: `${library ?? "The player"} loads the video without Rivulet's adapter.`,
    fix: script ? `Add a script tag for ${script} after those of ${library} and rivulet.js.` : call,
  };
}

export function adapterTooEarly(library = "the player's library", script = "Rivulet's adapter"): Advice {
  return {
    cause: "adapter-too-early",
    why: `${script} runs before ${library}, so the player bypasses Rivulet.`,
    fix: `Load it after ${library}.`,
  };
}

/** `delayedBy`: the attribute that makes the adapter's tag run late. */
export function playerTooEarly(delayedBy?: string): Advice {
  return {
    cause: "player-too-early",
    why: "The player is created before rivulet-hls.js runs, so it bypasses Rivulet.",
    fix: delayedBy
      ? `Remove ${delayedBy} from Rivulet's tags, and keep them above the player's code.`
      : "Move Rivulet's tags above the player's code, below that of hls.js.",
  };
}

export function unknownPlayer(): Advice {
  return {
    cause: "unknown-player",
    why: "The video's player is connected to none of Rivulet's adapters.",
    fix: "If it can use hls.js, give it (window.rivuletHls ? rivuletHls() : {}) as its hls.js configuration. Shaka Player, dash.js and Video.js 8 have adapters too; see docs/players.md.",
  };
}

export function nativePlayback(hasTag = true): Advice {
  return {
    cause: "native-playback",
    why: "The browser plays this HLS stream itself, so it comes from the origin.",
    fix: `Prefer hls.js where Hls.isSupported() is true${hasTag ? ", or set data-worker" : ""}.`,
  };
}

export function playerBypass(
  fix = "Attach the adapter before the player gets its source, and remove any custom loader.",
): Advice {
  return { cause: "player-bypass", why: "The player has an adapter, but loads the segments itself.", fix };
}

export function plainVideo(url = "The video"): Advice {
  return {
    cause: "plain-video",
    why: `${url} is a plain video file, such as an MP4, and not an HLS or DASH stream.`,
    fix: "Package it as HLS (ffmpeg -i FILE -c:v libx264 -hls_playlist_type vod index.m3u8) and play that with hls.js. To keep the file, run `rivulet prepare` on your site.",
  };
}

/** `path`: relative to the folder of the page's manifest, if it has one. */
export function fileUnlisted(url = "a large file", path?: string): Advice {
  const command = path
    ? `If the file is public, run \`rivulet prepare\` with \`--include ${shellWord(`./${path}`)}\``
    : "Run `rivulet prepare` or `rivulet manifest` on the folder that has this file";
  return {
    cause: "file-unlisted",
    why: `No manifest has hashes for ${url}, so it comes from the origin.`,
    fix: `${command}, and deploy the result. If a CDN serves the folder, add \`--cdn URL\`.`,
  };
}

/** What a shell would expand becomes the glob's `?`, so that the command can be pasted into any. */
function shellWord(glob: string): string {
  return /^[\w./-]+$/.test(glob) ? glob : `"${glob.replace(/["$`\\!%\p{C}]/gu, "?")}"`;
}

export function personalRequest(url = "A large file", header?: string): Advice {
  return {
    cause: "personal-request",
    why: `${url} is requested with ${header ? `the header "${header}"` : "a header"}, which may be a credential, so it is not shared.`,
    fix: "If the file is public, request it without that header.",
  };
}

export function shortBuffer(isLive = false): Advice {
  return {
    cause: "short-buffer",
    why: `The player ${isLive ? "is so close to the live edge" : "buffers so little"} that segments cannot wait for peers.`,
    fix: isLive
      ? "Play 4 segments behind the edge: raise the player's live delay, or an MPD's suggestedPresentationDelay."
      : "Let it buffer 4 segments or more.",
  };
}

export function ownTabs(): Advice {
  return {
    cause: "own-tabs",
    why: "The only other viewer is a tab of this browser, and tabs count as one viewer.",
    fix: "To test, open the page in a private window or another browser.",
  };
}
