/** Whether a URL names an HLS or DASH playlist. */
export function isPlaylist(url: string): boolean {
  return /^[^?#]*\.(m3u8?|mpd)([?#]|$)/i.test(url);
}

/**
 * Whether a URL names a file that a player can play by itself, by its extension or its listed media type. Any other may be a
 * playlist, whatever its name.
 */
export function isWholeMedia(url: string, mediaType: string | undefined): boolean {
  return (
    /^[^?#]*\.(mp[34]|m4[abv]|mov|mk[av]|web[am]|og[agv]|opus|aac|wav|flac|3gp)([?#]|$)/i.test(url) ||
    /^(video|audio)\/(mp4|mpeg|webm|ogg|quicktime|aac|wav|flac)\b/.test(mediaType ?? "")
  );
}

/** How long a request that may be an initialization section waits until its playlist is known, ms. */
export const INIT_WAIT_MS = 200;

/** After an opaque initialization section, Chromium accepts no segments from peers. MPEG-TS needs no such section. */
export function mayBeOpaqueInit({
  url,
  isOpaque,
}: {
  readonly url: string;
  readonly isOpaque: boolean;
}): boolean {
  return isOpaque && !/^[^?#]*\.ts([?#]|$)/i.test(url);
}
