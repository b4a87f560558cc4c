import type { ContentId } from "../../base/ids.ts";
import { minute } from "../../base/time.ts";
import type { PageStorage } from "../../client/page-storage.ts";
import { maySeed } from "../../client/policy/sharing.ts";
import { MAX_PRIVATE_RESOURCES } from "../../engine/transfer/transfer.ts";
import type { ListedSegments } from "../hashes/listed-segments.ts";
import { LoadedReport } from "../hashes/loaded-report.ts";
import type { SegmentLists } from "../hashes/segment-lists.ts";
import type { StreamParts } from "../hashes/stream-parts.ts";
import { type Offer, WatchedTitles } from "./watched-titles.ts";

/** The service forgets what viewers have after twice this time without a request. */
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
  /** By swarm, the function that closes its content. */
  readonly #seeded = new Map<ContentId, () => void>();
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
    this.#stops = [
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
    const wanted = new Map(offers.map((offer) => [offer.swarm, offer]));
    for (const [swarm, close] of this.#seeded) {
      if (wanted.has(swarm)) continue;
      this.#seeded.delete(swarm);
      close();
    }
    for (const [swarm, offer] of wanted)
      if (!this.#seeded.has(swarm)) this.#seeded.set(swarm, seed(offer, this.#parts));
  }
}

/** Opens a content, which stays empty until a peer comes for it. Returns a function that closes it. */
function seed(offer: Offer, parts: SeederParts): () => void {
  const { playlist, swarm, playing, segments } = offer;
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
      watched: { playing },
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
  for (const { place } of segments) loaded.offers(place);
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
