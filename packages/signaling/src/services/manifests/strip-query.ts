/** A URL or a path up to its `?`. */
export function stripQuery(url: string): string {
  return url.replace(/\?.*/s, "");
}
