import { second } from "../../base/time.ts";
import type { PlayedSegment } from "../../client/media/played-segment.ts";
import type { Playback } from "../../client/playback.ts";
import { sleep } from "../../platform/timers.ts";
import { MIN_AHEAD } from "./peer-search.ts";
import { type HashSource, KEEP_MS, type ServedStream, type ServiceHashes } from "./service-hashes.ts";
import type { HashesWait } from "./wait.ts";

/** How long a segment waits for a peer that is being dialled. */
const CONNECT_MS = second;
/** Further behind the live edge, the service sends the CDN a request for each segment, as it does for VOD. */
const EDGE_MS = 30 * second;

/** At the live edge, hashes are pushed or cost the CDN no request. So the page gets all of them while another viewer is there. */
export class LiveEdge implements HashSource {
  readonly #hashes: ServiceHashes;
  readonly #stream: ServedStream;

  constructor(hashes: ServiceHashes, stream: ServedStream) {
    this.#hashes = hashes;
    this.#stream = stream;
  }

  includes({ latencyMs = 0, dueInMs = 0 }: Partial<Playback> = {}): boolean {
    return this.#stream.isLive && latencyMs - dueInMs <= EDGE_MS;
  }

  async list(segment: PlayedSegment, wait: HashesWait): Promise<void> {
    const hashes = this.#hashes;
    const { lists, meeting } = hashes;
    if (!(await hashes.mayList(segment, wait))) return;
    if (!hashes.listed(segment)) await wait.forList(lists.loading(segment.pattern));
    // For all of the time: if a large audience sent requests for each late list, the next one would be later.
    if (!hashes.listed(segment))
      await wait.forList(lists.pushed(segment.pattern, { ...segment, url: hashes.names.pushedAs(segment) }));
    const file = hashes.listed(segment);
    if (file || wait.listMs <= 0) {
      const ahead = file ? hashes.segments.ahead(file, MIN_AHEAD) : 0;
      if (ahead < Math.min(MIN_AHEAD, segment.next.length)) void hashes.request(segment, false);
      return;
    }
    const wasConnected = meeting.isConnected;
    await wait.forList(hashes.request(segment, true));
    // The service downloads only for a viewer who has a peer.
    if (!wasConnected && meeting.hasPeers && !hashes.listed(segment)) {
      await wait.for(meeting.connected, CONNECT_MS);
      if (meeting.isConnected && wait.listMs > 0) await wait.forList(hashes.request(segment, true));
    }
    if (wait.listMs > 0) hashes.decline(segment);
    // The service has hashed it because another viewer is loading it. That one had no hashes, so it could not announce the request.
    if (!this.#stream.service.mapped && hashes.listed(segment)) await wait.for(sleep(KEEP_MS));
  }

  seeded(segment: PlayedSegment): void {
    void this.#hashes.request(segment, false);
  }
}
