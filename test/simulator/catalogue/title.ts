import type { ContentId } from "#sdk/base/ids.ts";
import { PlayedTrack } from "#sdk/client/media/playing.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { syncSha256 } from "#sdk/platform/sync-sha256.ts";
import type { Playing } from "#sdk/protocol/signaling/announce.ts";
import { contentNo } from "../sim-content.ts";
import type { Recording, SegmentName } from "../video/playlist.ts";

/** Each title has this many swarm numbers. */
const SWARMS = 100;

/** A title of a catalogue. All have the shape of one recording, and bytes of their own. */
export class Title {
  readonly recording: Recording;
  readonly swarm: ContentId;
  readonly #rank: number;
  readonly #files = new Map<number, Resource>();

  constructor(rank: number, recording: Recording) {
    this.recording = recording;
    this.swarm = contentNo(SWARMS * (rank + 1));
    this.#rank = rank;
  }

  trackSwarm(rendition: number): ContentId {
    return contentNo(SWARMS * (this.#rank + 1) + 1 + rendition);
  }

  fileOf(segment: SegmentName): Resource {
    const resource = this.recording.resourceOf(segment);
    let file = this.#files.get(resource);
    if (!file) {
      const root = syncSha256(new TextEncoder().encode(`${this.#rank} ${resource}`));
      file = { ...this.recording.fileOf(segment), root };
      this.#files.set(resource, file);
    }
    return file;
  }

  /** What a player announces at a segment after its track's first. */
  playingAt({ rendition, index }: SegmentName): Playing | undefined {
    const { recording } = this;
    const track = new PlayedTrack(recording.content.geometry);
    const request = (segment: SegmentName) => {
      const end = recording.fileOf(segment).sizeBytes;
      return track.requested({ resource: recording.resourceOf(segment), start: 0, end }, 0);
    };
    request({ rendition, index: index - 1 });
    return request({ rendition, index });
  }
}
