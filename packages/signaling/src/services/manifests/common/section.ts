export interface ByteRange {
  readonly offset: number;
  readonly sizeBytes: number;
}

/** What a player loads with one request: a file, or a byte range of it. */
export interface Section {
  /** With the query from the playlist. */
  readonly url: URL;
  readonly range?: ByteRange | undefined;
}
