import type { ContentId } from "#sdk/base/ids.ts";
import { ENGINE_BYTES, scriptMs } from "../audience/show.ts";
import type { SimHost } from "../sim-host.ts";
import { SimPlayer } from "../video/player.ts";
import type { SegmentName } from "../video/playlist.ts";
import type { World } from "../world.ts";
import { PageContent } from "./page-content.ts";
import { BUFFER, type Past, type Watched } from "./past.ts";
import type { ServiceRequests } from "./service-requests.ts";
import type { TitleBytes } from "./title-bytes.ts";
import { TitlePlaylist } from "./title-playlist.ts";
import { WaitingPage } from "./waiting-page.ts";
import type { TitleVisit } from "./world.ts";

/** To read a watched title from the index, and to check it with the manifest service. Assumed. */
const OPEN_WATCHED_MS = 200;

interface PageParts {
  readonly world: World;
  readonly host: SimHost;
  readonly visit: TitleVisit;
  readonly past: Past;
  readonly bytes: TitleBytes;
  readonly service: ServiceRequests;
}

/** A viewer's page with the README's set-up: its player, the titles that it offers, and its engine once a peer has come. */
export class Page {
  readonly player: SimPlayer;
  readonly visit: TitleVisit;
  hasEngine = false;
  /** It has met a peer that has or wants the title that it plays. */
  hasMetPeer: boolean;
  readonly #parts: PageParts;
  readonly #waiting: WaitingPage;
  readonly #playlist: TitlePlaylist;
  readonly #contents = new Map<ContentId, PageContent>();
  #last: SegmentName | undefined;

  constructor(parts: PageParts) {
    const { world, host, visit, past, bytes } = parts;
    const { title, viewer, joinsAt } = visit;
    const { loaded, store } = past;
    const { shares, maxRendition } = viewer;
    this.#parts = parts;
    this.visit = visit;
    this.hasMetPeer = past.hasMetPeer;
    const content = this.#newContent();
    this.#playlist = new TitlePlaylist({
      world,
      host,
      title,
      content,
      store,
      loaded,
      service: parts.service,
    });
    const wake = (isForWatched: boolean): void => {
      this.hasMetPeer ||= !isForWatched;
      this.player.wake();
    };
    this.#waiting = new WaitingPage({ world, host, shares, wake });
    this.#waiting.join(title.swarm);
    for (const segment of loaded.slice(-2)) this.#onLoaded(segment);
    host.onEvent = (event) => {
      if (event.type === "availability") content.onAvailability?.(event.segments);
      if (event.type !== "has-peers") return;
      this.hasMetPeer ||= event.content === content.content;
      this.#contents.get(event.content)?.onHasPeers?.(event.hasPeers);
    };
    const observer = bytes.add({ host, visit, past, player: () => this.player });
    this.player = new SimPlayer(world.queue, host, this.#playlist, {
      ...BUFFER,
      maxRendition,
      shares,
      joinedAt: joinsAt,
      waitsForPeer: !past.hasMetPeer && !past.wasAsked,
      resumes: this.#last && {
        rendition: this.#last.rendition,
        bufferMs: Math.max(0, loaded.length * title.recording.ladder.segmentMs - (world.queue.now - joinsAt)),
      },
      loadEngine: (start) => world.queue.after(scriptMs(host, ENGINE_BYTES), () => this.#startEngine(start)),
      onRequest: observer.requested,
      onLoaded: (segment) => {
        observer.loaded(segment);
        if (this.#playlist.hasPeers && !this.player.isListed)
          this.player.playedUnlisted(title.fileOf(segment));
        this.#playlist.loaded(segment);
        this.#onLoaded(segment);
      },
    });
  }

  /** Watched titles are announced after the first frame, and a track's swarm is joined with its second segment. */
  #onLoaded(segment: SegmentName): void {
    const { visit, past } = this.#parts;
    if (!this.#last)
      for (const { title, last } of past.watched)
        this.#waiting.offer(title.trackSwarm(last.rendition), title.playingAt(last));
    if (this.#last?.rendition === segment.rendition) {
      this.#waiting.join(visit.title.trackSwarm(segment.rendition));
      if (!this.hasEngine) this.#playlist.meet(segment.rendition);
    }
    this.#last = segment;
  }

  #startEngine(start: () => void): void {
    const { host, past } = this.#parts;
    const { store } = past;
    if (host.hasLeft) return;
    this.hasEngine = true;
    this.#waiting.takeOver();
    this.#playlist.open(start);
    for (const watched of past.watched) this.#offer(watched);
    store.onEvicted = (file) => {
      for (const content of this.#contents.values()) content.evicted(file);
    };
    host.disk.onRead = (content, piece) => {
      const file = this.#contents.get(content)?.fileOf(piece);
      if (file) store.read(file);
    };
  }

  /** The content is empty until somebody wants the title. */
  #offer({ title, loaded, last }: Watched): void {
    const { world, host, past } = this.#parts;
    const content = this.#newContent();
    content.onHasPeers = () => {
      content.onHasPeers = undefined;
      world.queue.after(OPEN_WATCHED_MS, () =>
        content.addStored(loaded.map((one) => title.fileOf(one)).filter((file) => past.store.has(file))),
      );
    };
    host.add(content);
    host.input({
      type: "meet",
      content: content.content,
      swarms: [title.trackSwarm(last.rendition)],
      watched: { playing: title.playingAt(last) },
    });
  }

  #newContent(): PageContent {
    const content = new PageContent(this.#parts.host, this.#contents.size);
    this.#contents.set(content.content, content);
    return content;
  }
}
