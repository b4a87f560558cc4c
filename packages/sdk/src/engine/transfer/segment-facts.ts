/** What the page knows when its player requests a segment. The first fields are those of `Playback`. */
export interface SegmentFacts {
  readonly dueInMs: number;
  readonly timeoutMs?: number | undefined;
  readonly bytes?: number | undefined;
  readonly partMs?: number | undefined;
  readonly durationMs?: number | undefined;
  readonly targetMs?: number | undefined;
  readonly live?: boolean | undefined;
  readonly lengthBytes: number;
  /** False for audio, subtitles and init segments. */
  readonly isVideo: boolean;
  /** How many video segments the player has requested ahead of playback before this one. */
  readonly count: number;
  /** Recent segments came late, so this one is due this much earlier. */
  readonly earlyMs: number;
  /** How long it may take without drawing the buffer below its floor. */
  readonly floorBudgetMs: number;
  /** What a fallback can expect; undefined until it is measured. */
  readonly origin: { readonly bytesPerSecond: number; readonly firstByteMs: number } | undefined;
  /** How long it would take without Rivulet; 0 until that is measured. */
  readonly aloneMs: number;
  /** How long peers would need for it; `Infinity` until that is measured. */
  readonly peersMs: number;
  /** Bytes were lately exchanged with peers. */
  readonly isSharing: boolean;
  /** The origin is slow for this viewer and for most others. */
  readonly isOriginFull: boolean;
  /** The site's limit for new peers to connect, and the origin's rate that it assumes until a measurement. */
  readonly discoveryTimeoutMs: number;
  readonly assumedBytesPerSecond: number | undefined;
}
