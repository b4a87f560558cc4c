import { second } from "../../base/time.ts";
import { leftToPlayer } from "./segment-request.ts";
import type { SegmentSource } from "./segment-source.ts";
import type { ShakaContext, ShakaPlayer, ShakaRequest } from "./shaka-api.ts";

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

  onSegment(request: ShakaRequest, context: ShakaContext | undefined, dueMs: number): void {
    if (!context) return this.#onDownload();
    const { segment, stream } = context;
    if (!segment || dueMs === 0) return;
    this.#hasStreamed = true;
    if (stream?.type !== "video") return;
    const player = this.#player;
    const isChunked =
      request.streamDataCallback && player.getManifestType?.() === "DASH" && player.isLive?.();
    const durationMs = (segment.getEndTime() - segment.getStartTime()) * second;
    this.#atLiveEdge = isChunked && dueMs < durationMs + SPREAD_MS ? this.#atLiveEdge + 1 : 0;
    if (this.#atLiveEdge === LASTING_SEGMENTS)
      leftToPlayer(
        "loads low-latency DASH segments while they are written",
        " Set streaming.lowLatencyMode to false and play 4 segments behind the live edge, or use LL-HLS.",
      );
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
