import { second } from "../../base/time.ts";
import { pageNotes } from "../../client/page-notes.ts";
import type { Advice } from "../../protocol/advice/causes.ts";
import { shortBuffer } from "../../protocol/advice/player-advice.ts";
import { leftToPlayer } from "./segment-request.ts";
import type { SegmentSource } from "./segment-source.ts";
import type { ShakaContext, ShakaPlayer } from "./shaka-api.ts";

/** So many segments in a row are more than a start or a seek. */
const LASTING_SEGMENTS = 5;
/** About how long a live segment takes to be hashed and to reach a peer, once it is complete. */
const SPREAD_MS = 2 * second;

/** Reports the uses of Shaka Player whose segments pass through Rivulet, but cannot wait for peers. */
export class ShakaBypasses {
  readonly #player: ShakaPlayer;
  readonly #source: SegmentSource;
  #hasStreamed = false;
  #downloads = 0;
  #atLiveEdge = 0;

  constructor(player: ShakaPlayer, source: SegmentSource) {
    this.#player = player;
    this.#source = source;
  }

  onSegment(context: ShakaContext | undefined, dueMs: number): void {
    if (!context) return this.#onDownload();
    const { segment, stream } = context;
    if (!segment || dueMs === 0) return;
    this.#hasStreamed = true;
    if (stream?.type !== "video") return;
    const player = this.#player;
    const isLiveDash = player.getManifestType?.() === "DASH" && player.isLive?.();
    const durationMs = (segment.getEndTime() - segment.getStartTime()) * second;
    this.#atLiveEdge = isLiveDash && dueMs < durationMs + SPREAD_MS ? this.#atLiveEdge + 1 : 0;
    pageNotes().suspected = this.#atLiveEdge >= LASTING_SEGMENTS ? this.#liveEdgeAdvice() : undefined;
  }

  /** Neither a request nor the player tells whether the stream is low-latency DASH. */
  #liveEdgeAdvice(): Advice {
    const advice = shortBuffer(true);
    if (!this.#player.getConfiguration?.().streaming.lowLatencyMode) return advice;
    const fix = `${advice.fix} For low-latency DASH, also set streaming.lowLatencyMode to false.`;
    return { ...advice, fix };
  }

  /** Offline storage names neither title nor position. Nor does a subtitle file, but that needs a loaded player. */
  #onDownload(): void {
    if (this.#hasStreamed || this.#source.line?.hasPeers || this.#player.getAssetUri?.() !== null) return;
    if (++this.#downloads === LASTING_SEGMENTS)
      leftToPlayer(
        "downloads the video with shaka.offline.Storage",
        " Only streaming is shared: pass the manifest's URL to player.load().",
      );
  }
}
