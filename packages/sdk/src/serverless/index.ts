/*
 * `rivulet-network.js`: what a page needs for `superPeers` and for `search`.
 */

import { RivuletError } from "../base/errors.ts";
import type { PeerId } from "../base/ids.ts";
import type { Random } from "../base/random.ts";
import { wordsOf } from "../base/text-search.ts";
import { superPeerTimeoutMs } from "../client/deadlines.ts";
import type { ManifestIndex } from "../client/manifest/manifest-index.ts";
import type { CheckedOptions, SearchOptions } from "../client/options.ts";
import type { Policy, Sharing } from "../client/policy/sharing.ts";
import type { Unreachable } from "../client/unreachable.ts";
import type { Tracker, TrackerEvents } from "../engine/ports.ts";
import { parseAddress } from "../overlay/address.ts";
import type { Dialler, SuperPeerAddress } from "../overlay/ports.ts";
import { distinct, type FindFiles, MAX_WORDS, SEARCH_MS } from "../overlay/search.ts";
import { within } from "../platform/timers.ts";
import type { Discovery, OpenTracker } from "../platform/tracker/discovery.ts";
import { openDialler } from "../platform/webrtc-direct/dialler.ts";
import { MAX_HITS, MAX_TEXT_BYTES, type SearchHit } from "../protocol/network-frame.ts";
import { utf8Bytes } from "../protocol/signaling/fields.ts";
import type { RunningContent } from "../runtime/running-content.ts";
import type { RunningEngine } from "../runtime/running-engine.ts";
import { CombinedTracker } from "./combined-tracker.ts";
import { fileFinder, filesOf } from "./files.ts";

export { VERSION as version } from "../base/version.ts";

interface Listing {
  readonly manifest: ManifestIndex;
  readonly file: { readonly url: string };
  readonly engine: Pick<RunningContent, "has" | "offered">;
}

/** What is needed of a session. */
interface Swarm {
  readonly manifests: { readonly all: readonly Listing[] };
  readonly sharing: Sharing;
}

interface PageNetworkParts {
  readonly options: CheckedOptions;
  readonly environment: {
    readonly now: () => number;
    readonly random: Random;
    readonly unreached?: Unreachable | undefined;
    readonly iceServers?: ((own: readonly RTCIceServer[]) => () => RTCIceServer[]) | undefined;
  };
  readonly conditions: { readonly relayOnly: boolean };
  readonly policy: Policy;
  readonly peer: PeerId;
  readonly problem: (error: RivuletError) => void;
}

/** A page's overlay node, and its search. */
export class PageNetwork {
  readonly #parts: PageNetworkParts;
  readonly #addresses: readonly SuperPeerAddress[];
  readonly #isRelayed: boolean;
  #swarm: Swarm | undefined;
  #engine: RunningEngine | undefined;
  #dialler: Promise<Dialler> | undefined;
  #trackers: CombinedTracker | undefined;
  readonly #finders = new WeakMap<Listing, FindFiles>();

  /** @throws RivuletError `bad-option` when no address is valid. */
  constructor(parts: PageNetworkParts) {
    this.#parts = parts;
    this.#addresses = addressesOf(parts);
    this.#isRelayed = parts.conditions.relayOnly || parts.options.iceTransportPolicy === "relay";
  }

  /** The page joins the overlay while the manifest loads. This is called later, when the engine runs. */
  attach(swarm: Swarm, engine: RunningEngine, signaling: Discovery): void {
    this.#swarm = swarm;
    this.#engine = engine;
    if (this.#trackers || signaling.state === "off") return;
    // This script came late, and the server was dialled without it.
    signaling.allow(false);
    signaling.allow(true);
  }

  tracker(events: TrackerEvents, server: OpenTracker): Tracker {
    const { options, environment, policy, peer } = this.#parts;
    const { now, random } = environment;
    let inTimeBy = now() + superPeerTimeoutMs(options);
    const onUp = () => {
      events.onUp();
      // A super peer that is too far to be waited for counts as unreachable, so that the next page does not wait.
      if (!options.signal && now() > inTimeBy && options.store === "indexeddb")
        environment.unreached?.set("tracker", true);
      inTimeBy = Number.POSITIVE_INFINITY;
    };
    this.#trackers = new CombinedTracker(
      {
        endpoint: () => this.#openDialler(),
        policy,
        isRelayed: this.#isRelayed,
        addresses: this.#addresses,
        server: options.signal ? server : undefined,
        now,
        random,
        peer,
        mayServe: () => !this.#isRelayed && this.#swarm?.sharing.uploads === true,
        isConnected: (other) => this.#engine?.peers().some((one) => one.peer === other) ?? false,
        findFiles: (words, most) => this.#findFiles(words, most),
      },
      { ...events, onUp },
    );
    return this.#trackers;
  }

  async ask(words: string, most: number): Promise<SearchHit[]> {
    if (this.#trackers) await within(SEARCH_MS, this.#trackers.settled);
    const overlay = this.#trackers?.overlay;
    return new Promise((resolve) =>
      overlay?.node ? overlay.node.search.query(words, most, resolve) : resolve([]),
    );
  }

  /** One certificate for the visit, so that the page keeps its node id after a pause. */
  #openDialler(): Promise<Dialler> {
    this.#dialler ??= openDialler({
      iceServers: () => this.#iceServers(),
      iceTransportPolicy: this.#isRelayed ? "relay" : "all",
    });
    return this.#dialler;
  }

  #findFiles(words: string, most: number): SearchHit[] {
    const swarm = this.#swarm;
    if (!this.#parts.options.searchable || !swarm?.sharing.uploads) return [];
    const hits = swarm.manifests.all.flatMap((listing) => {
      const { manifest, file, engine } = listing;
      const find =
        this.#finders.get(listing) ??
        fileFinder(() => filesOf(manifest, file.url, (_, piece) => engine.has(piece)));
      this.#finders.set(listing, find);
      return find(words, most);
    });
    return hits.slice(0, most);
  }

  /** A dozen overlay connections must not use up the TURN allocations that the swarm needs; the ring does without some of them. */
  #iceServers(): RTCIceServer[] {
    const { options, environment } = this.#parts;
    const all = environment.iceServers?.(options.iceServers)() ?? [...options.iceServers];
    if (this.#isRelayed) return all;
    const urls = all.flatMap((server) => server.urls).filter((url) => /^stun/i.test(url));
    return urls.length > 0 ? [{ urls }] : [];
  }
}

/** Those of IPv4 first: where a super peer has both kinds, more viewers reach these. */
function addressesOf({ options, problem }: PageNetworkParts): SuperPeerAddress[] {
  const addresses: SuperPeerAddress[] = [];
  const errors: RivuletError[] = [];
  for (const text of options.superPeers) {
    try {
      addresses.push(parseAddress(text));
    } catch (error) {
      errors.push(error as RivuletError);
    }
  }
  if (addresses.length === 0) throw errors[0];
  for (const error of errors) problem(error);
  return addresses.sort((a, b) => Number(a.host.includes(":")) - Number(b.host.includes(":")));
}

interface Searcher extends Pick<Swarm, "manifests"> {
  readonly network: Promise<PageNetwork | undefined>;
}

const DEFAULT_LIMIT = 20;

/**
 * What the swarm's connected peers have, which their bitfields tell, and what the overlay finds.
 * @throws RivuletError `bad-option`.
 */
export async function search(
  { network, manifests }: Searcher,
  words: string,
  options: SearchOptions | undefined,
): Promise<SearchHit[]> {
  const { limit = DEFAULT_LIMIT, ...unknown } = options ?? {};
  if (typeof words !== "string" || utf8Bytes(words) > MAX_TEXT_BYTES || wordsOf(words).length > MAX_WORDS)
    throw new RivuletError(
      "bad-option",
      `\`search\` takes a short string of at most ${MAX_WORDS} words, such as "alps".`,
    );
  if (
    typeof (options ?? {}) !== "object" ||
    Object.keys(unknown).length > 0 ||
    !Number.isInteger(limit) ||
    limit < 1 ||
    limit > MAX_HITS
  )
    throw new RivuletError(
      "bad-option",
      `The only option of \`search\` is \`limit\`, from 1 to ${MAX_HITS}: { limit: 10 }.`,
    );
  if (wordsOf(words).length === 0) return [];
  const far = (await (await network)?.ask(words, limit)) ?? [];
  const near = manifests.all.map(async ({ manifest, file, engine }) => {
    const offered = await engine.offered();
    return fileFinder(() => filesOf(manifest, file.url, (_, piece) => offered.has(piece)))(words, limit);
  });
  return distinct([...(await Promise.all(near)).flat(), ...far], limit);
}
