/*
 * A file that is stored compressed, such as `game.data.br`, reaches a page decoded if its server sends it with a
 * Content-Encoding. A manifest therefore lists both forms, the decoded one as `game.data.br/.decoded`. No file can have that
 * path, and no request for it is ever sent.
 */

/** For a path or URL of a stored file. */
export function decodedUrl(url: string): string {
  return url.replace(/^[^?#]*/, "$&/.decoded");
}

/** The reverse of `decodedUrl`. Any other path or URL stays as it is. */
export function storedUrl(url: string): string {
  return url.replace(/^([^?#]*)\/\.decoded(?=[?#]|$)/, "$1");
}

export function isDecoded(url: string): boolean {
  return storedUrl(url) !== url;
}
