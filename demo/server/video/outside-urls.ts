import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { decoded } from "../../../packages/sdk/src/content/url-path.ts";
import type { Stream } from "./source.ts";

/** Stands for the folder's URL in the demo. */
const FOLDER_URL = "http://demo.invalid/video/folder/";
/** Segments and playlists. A key may be anywhere, since peers never send it. */
const HLS_URL = /^([^#\s].*)|^#EXT-X-(?:MAP|MEDIA|PART):.*\bURI="([^"]+)"/gm;
const DASH_URL = /<BaseURL[^>]*>\s*([^<\s]+)|\b(?:media|initialization|sourceURL)=["']([^"']+)/g;

/** Says why a stream will not be shared, if it names files outside its folder: only those inside are hashed. */
export async function outsideUrlNote({ folder, playlist }: Stream): Promise<string | undefined> {
  // A set's loop also visits what is added to it: the playlists that a master names.
  const playlists = new Set([playlist]);
  for (const name of playlists) {
    const text = await readFile(join(folder, name), "utf8").catch(() => "");
    const base = FOLDER_URL + name.split("/").map(encodeURIComponent).join("/");
    for (const [, first, second] of text.matchAll(/\.mpd$/i.test(name) ? DASH_URL : HLS_URL)) {
      const given = (first ?? second ?? "").trim();
      if (!URL.canParse(given, base)) continue;
      const { origin, pathname } = new URL(given, base);
      const url = origin + pathname;
      if (!url.startsWith(FOLDER_URL)) return noteOn(name, given);
      if (/\.m3u8$/i.test(url)) playlists.add(decoded(url.slice(FOLDER_URL.length)));
    }
  }
  return undefined;
}

function noteOn(playlist: string, url: string): string {
  // A query may be a credential.
  const example = JSON.stringify(url.replace(/\?.*/, ""));
  return (
    `${JSON.stringify(playlist)} has URLs outside its folder, such as ${example}. The demo hashes only the files in ` +
    "that folder, so these will not come from peers, and may not play. Put them there and make the URLs relative, " +
    "or pass a video file."
  );
}
