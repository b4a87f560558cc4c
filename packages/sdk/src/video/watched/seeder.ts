import { minute } from "../../base/time.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import { MAX_LOADED_FILES } from "../../content/segment-query.ts";
import { MAX_PRIVATE_RESOURCES } from "../../engine/transfer/transfer.ts";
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
    const { environment, sources, offer, upload, conditions, policy } = parts;
    this.#parts = parts;
    this.titles = new WatchedTitles({
      ...parts,
      pageUrl: environment.pageUrl,
      index: environment.segmentIndex,
      hasher: sources.hasher,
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
      upload.on("change", review),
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
  const { playlist, swarm, playing, isAnnounced, segments } = offer;
  const { environment, emitter } = parts;
  const ignore = () => undefined;
  const listed = new parts.ListedSegments({ playlist, isLive: false }, parts, {
    onDelivered: ignore,
    onStale: ignore,
  });
  let hasCompany = false;
  let reportedAt = Number.NEGATIVE_INFINITY;
  const reportIfDue = () => {
    if (!hasCompany || environment.now() - reportedAt < REPEAT_REPORT_MS) return;
    reportedAt = environment.now();
    void report(offer, parts);
  };
  listed.open.then((open) => {
    open.onCompany = (has) => {
      hasCompany = has;
      if (has) void listed.keep(segments.slice(0, MAX_PRIVATE_RESOURCES), false);
      reportIfDue();
    };
    open.input({
      type: "meet",
      content: open.manifest.content,
      swarms: [swarm],
      watched: { playing, isUnannounced: !isAnnounced },
    });
  }, ignore);
  const unlisten = emitter.on("peer-connected", reportIfDue);
  return () => {
    unlisten();
    listed.close();
  };
}

/** Without an origin map, the manifest service downloads and hashes a segment only if a peer could send it. */
async function report({ playlist, segments }: Offer, parts: SeederParts): Promise<void> {
  const service = parts.offer.info;
  if (!service || service.mapped) return;
  const loaded = new LoadedReport();
  // Once the first ones have saved bytes, it hashes the others without a report.
  for (const { place } of segments.slice(0, MAX_LOADED_FILES)) loaded.offers(place);
  const lists = new parts.SegmentLists({
    ...parts,
    playlist,
    service,
    onList: async () => undefined,
    onShift: () => undefined,
  });
  await lists.request("", async () => ({
    viewer: parts.peer,
    live: false,
    connected: true,
    wanted: [],
    loaded: loaded.take(),
  }));
  lists.close();
}
