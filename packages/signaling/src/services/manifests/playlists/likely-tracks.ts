import type { Presentation, Track } from "./presentation.ts";

/** In which order to look for a segment: the tracks whose URLs are most like its own first, as `720p.m3u8` is like `720p/7.ts`. */
export function likelyTracks(
  { format, tracks }: Presentation,
  segment: URL,
  maxPlaylists: number,
): readonly Track[] {
  const words = new Set(wordsOf(segment.pathname));
  const likeness = ({ url, id }: Track) => {
    const path = format === "hls" ? url.pathname : id;
    const stem = path.replace(/\.\w+$/, "");
    const isInFolder = segment.pathname.startsWith(stem.replace(/[^/]*$/, ""));
    const shared = wordsOf(stem).reduce((sum, word) => sum + (words.has(word) ? 1 : -0.5), 0);
    const isPrefix = segment.pathname.startsWith(stem) && !/\d/.test(segment.pathname.charAt(stem.length));
    return shared + Number(isInFolder) + 2 * Number(isPrefix);
  };
  const ranked = tracks.map((track) => ({ track, likeness: likeness(track) }));
  const sorted = ranked.sort((a, b) => b.likeness - a.likeness).map(({ track }) => track);
  return format === "hls" ? sorted.slice(0, maxPlaylists) : sorted;
}

function wordsOf(path: string): readonly string[] {
  return path.toLowerCase().match(/[a-z\d]+/g) ?? [];
}
