import { minute } from "../../base/time.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import { MAX_LOADED_FILES } from "../../content/segment-query.ts";
import { MAX_PRIVATE_RESOURCES } from "../../engine/transfer/transfer.ts";
import type { IndexedSegment } from "../../platform/store/segment-index.ts";
import type { ListedSegments } from "../hashes/listed-segments.ts";
import { LoadedReport } from "../hashes/loaded-report.ts";
import type { SegmentLists } from "../hashes/segment-lists.ts";
import type { StreamParts } from "../hashes/stream-parts.ts";
import { type Offer, WatchedTitles } from "./watched-titles.ts";

/** The title that is being played evicts the others meanwhile. */
const REVIEW_EVERY_MS = minute;
/** The service keeps only the latest reports of a title. */
const REPEAT_REPORT_MS = 5 * minute;

interface SeederParts extends StreamParts {
  readonly storage: PageStorage;
  /** The core has these classes already. */
  readonly ListedSegments: typeof ListedSegments;
  readonly SegmentLists: typeof SegmentLists;
}

/** Gives the engine the titles that earlier pages have stored, while the page may upload. */
export class WatchedSeeder {
  readonly titles: WatchedTitles;
  readonly #parts: SeederParts;
  /** By an offer's id, the function that closes its content. */
  readonly #seeded = new Map<string, () => void>();
  readonly #stops: readonly (() => void)[];

  constructor(parts: SeederParts) {
    const { environment, sources, offer, conditions, policy } = parts;
    this.#parts = parts;
    this.titles = new WatchedTitles({
      ...parts,
      pageUrl: environment.pageUrl,
      index: environment.segmentIndex,
      hasher: sources.hasher,
      fetch: environment.fetch,
      service: () => offer.info,
      maySeed: () => maySeed(parts),
      onOffers: (offers) => this.#seedOnly(offers),
    });
    const review = () => this.titles.review();
    const onWelcome = (pushed?: unknown) => pushed ?? review();
    offer.listeners.add(onWelcome);
    const timer = setInterval(review, REVIEW_EVERY_MS);
    this.#stops = [
      () => clearInterval(timer),
      () => offer.listeners.delete(onWelcome),
      conditions.onChange(review),
      policy.onChange(review),
    ];
  }

  close(): void {
    for (const stop of this.#stops) stop();
    this.titles.close();
    this.#seedOnly([]);
  }

  #seedOnly(offers: readonly Offer[]): void {
    const wanted = new Map(offers.map((offer) => [offer.id, offer]));
    for (const [id, close] of this.#seeded) {
      if (wanted.has(id)) continue;
      this.#seeded.delete(id);
      close();
    }
    for (const [id, offer] of wanted)
      if (!this.#seeded.has(id)) this.#seeded.set(id, seed(offer, this.#parts));
  }
}

/** Opens a content, which stays empty until a peer comes for it. Returns a function that closes it. */
function seed(offer: Offer, parts: SeederParts): () => void {
  const { environment, emitter } = parts;
  const contents: ListedSegments[] = [];
  let segments: Promise<readonly IndexedSegment[]> | undefined;
  let [hasPeers, isClosed, reportedAt] = [false, false, Number.NEGATIVE_INFINITY];
  const reportIfDue = () => {
    if (!hasPeers || environment.now() - reportedAt < REPEAT_REPORT_MS) return;
    reportedAt = environment.now();
    void segments?.then((all) => report(offer.playlist, all, parts));
  };
  /** A long track needs several contents, which share its swarm. */
  const fill = (all: readonly IndexedSegment[]) => {
    if (isClosed) return;
    for (let at = 0; at * MAX_PRIVATE_RESOURCES < all.length; at++) {
      const listed = contents[at] ?? open({ ...offer, isAnnounced: false }, parts);
      contents[at] = listed;
      void listed.keep(all.slice(at * MAX_PRIVATE_RESOURCES, (at + 1) * MAX_PRIVATE_RESOURCES), false);
    }
  };
  const onHasPeers = (has: boolean) => {
    hasPeers = has;
    if (has && !segments) {
      segments = offer.segments();
      void segments.then(fill);
    }
    reportIfDue();
  };
  contents.push(open(offer, parts, onHasPeers));
  const unlisten = emitter.on("peer-connected", reportIfDue);
  return () => {
    isClosed = true;
    unlisten();
    for (const listed of contents) listed.close();
  };
}

function open(offer: Offer, parts: SeederParts, onHasPeers?: (hasPeers: boolean) => void): ListedSegments {
  const { playlist, swarm, playing, isAnnounced } = offer;
  const ignore = () => undefined;
  const listed = new parts.ListedSegments({ playlist, isLive: false }, parts, {
    onDelivered: ignore,
    onStale: ignore,
  });
  listed.open.then((opened) => {
    opened.onHasPeers = onHasPeers;
    opened.input({
      type: "meet",
      content: opened.manifest.content,
      swarms: [swarm],
      watched: { playing, isUnannounced: !isAnnounced },
    });
  }, ignore);
  return listed;
}

/** Without an origin map, the manifest service downloads and hashes a segment only if a peer could send it. */
async function report(
  playlist: string,
  segments: readonly IndexedSegment[],
  parts: SeederParts,
): Promise<void> {
  const service = parts.offer.info;
  if (!service || service.mapped) return;
  const lists = new parts.SegmentLists({
    ...parts,
    playlist,
    service,
    onList: async () => undefined,
    onShift: () => undefined,
  });
  const query = { viewer: parts.peer, live: false, connected: true, wanted: [] };
  for (let at = 0; at < segments.length; at += MAX_LOADED_FILES) {
    const loaded = new LoadedReport();
    for (const { place } of segments.slice(at, at + MAX_LOADED_FILES)) loaded.offers(place);
    await lists.request("", async () => ({ ...query, loaded: loaded.take() }));
  }
  lists.close();
}
