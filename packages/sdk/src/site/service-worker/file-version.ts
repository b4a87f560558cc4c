/** Is the same for two responses to one URL unless the origin has replaced the file in between. */
export function versionOf(headers: Headers): string {
  return ["etag", "last-modified", "content-length"].map((name) => headers.get(name)).join();
}
