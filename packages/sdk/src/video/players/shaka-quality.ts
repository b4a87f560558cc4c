import { lastOf } from "../../base/compat.ts";
import type { SegmentSource } from "./segment-source.ts";
import type { ShakaContext, ShakaPlayer } from "./shaka-api.ts";

/** A live stream's list would grow for ever. */
const MAX_SWITCHES = 64;

/** Shaka names the variant that it loads, which is a whole buffer ahead of the one that plays. */
export class ShakaQuality {
  readonly #player: ShakaPlayer;
  readonly #source: SegmentSource;
  /** From where on the timeline each variant was loaded, s, latest first. */
  #switches: { readonly from: number; readonly bitrate: number }[] = [];

  constructor(player: ShakaPlayer, source: SegmentSource) {
    this.#player = player;
    this.#source = source;
    player.addEventListener?.("loading", this.#onLoading);
    player.addEventListener?.("unloading", this.#onUnloading);
    this.#measure();
  }

  onSegment({ segment, stream, isPreload }: ShakaContext = {}): void {
    if (!segment || isPreload) return;
    const variant = this.#player.getVariantTracks?.().find(({ active }) => active);
    if (!variant || stream?.type !== (variant.videoCodec ? "video" : "audio")) return;
    const from = segment.getStartTime();
    const earlier = this.#switches.filter((one) => one.from < from).slice(0, MAX_SWITCHES);
    const bitrate = variant.bandwidth;
    this.#switches = earlier[0]?.bitrate === bitrate ? earlier : [{ from, bitrate }, ...earlier];
  }

  close(): void {
    this.#player.removeEventListener?.("loading", this.#onLoading);
    this.#player.removeEventListener?.("unloading", this.#onUnloading);
    this.#switches = [];
    this.#measure(false);
  }

  readonly #onLoading = (): void => {
    this.#switches = [];
    this.#measure(true);
  };

  readonly #onUnloading = (): void => this.#measure(false);

  #measure(isLoading = Boolean(this.#player.getAssetUri?.())): void {
    const player = this.#player;
    const media = player.getMediaElement() as HTMLMediaElement | null;
    if (!media) return;
    this.#source.measure?.(media, {
      bitrate: () =>
        (this.#switches.find(({ from }) => from <= media.currentTime) ?? lastOf(this.#switches))?.bitrate,
      // An attached element looks as if it were loading, also while the player has nothing to load.
      autoplay: () => (player.getMediaElement() === media ? media.autoplay && isLoading : undefined),
      buffering: () => player.isBuffering?.() ?? false,
    });
  }
}
