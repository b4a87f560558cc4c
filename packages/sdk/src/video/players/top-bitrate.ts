export interface Rendition {
  /** Bits per second. */
  readonly bandwidth?: number | undefined;
  readonly height?: number | null | undefined;
}

/** See `Playback.topBitrate`. `shownHeight`: for a player that goes no higher than the first rendition that fills its element. */
export function topBitrateOf(renditions: readonly Rendition[], shownHeight?: number | false): number {
  const filling = renditions.flatMap(({ height }) =>
    height && shownHeight && height >= shownHeight ? height : [],
  );
  const maxHeight = Math.min(...filling);
  return Math.max(
    0,
    ...renditions.map(({ bandwidth = 0, height }) => ((height ?? 0) > maxHeight ? 0 : bandwidth)),
  );
}
