import { toHex } from "../../base/bytes.ts";
import { parseContentId } from "../../base/ids.ts";
import { DEFAULTS } from "../../client/options.ts";
import { ServiceOffer, serviceUrl } from "../../client/streams/service-offer.ts";
import { StreamNames } from "../../client/streams/stream-names.ts";
import { emptyBitfield } from "../../content/bitfield.ts";
import { Geometry } from "../../content/geometry.ts";
import { streamSwarmId } from "../../content/stream-swarms.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import type { SwarmSession } from "../../runtime/swarm-session.ts";

/** A live stream, by the URL that the pages have of it. */
export interface StreamUrl {
  readonly kind: "manifest" | "playlist";
  readonly url: string;
}

/** Finds a stream's manifest as a page does: by its own URL, at the manifest service, or beside the playlist. */
export class StreamFinder {
  readonly offer = new ServiceOffer();
  readonly #stream: StreamUrl;
  readonly #signal: string | undefined;
  readonly #platform: Pick<PeerPlatform, "hasher" | "randomBytes">;
  /** An empty content, which the engine needs to join a meeting swarm. */
  readonly #meeting;

  constructor(
    stream: StreamUrl,
    signal: string | undefined,
    platform: Pick<PeerPlatform, "hasher" | "randomBytes">,
  ) {
    this.#stream = stream;
    this.#signal = signal;
    this.#platform = platform;
    this.#meeting = parseContentId(toHex(platform.randomBytes(32)));
    if (!signal || stream.kind === "manifest") this.offer.expectNone();
  }

  /** Undefined until the signaling server has said whether it has a manifest service. That may change when it restarts. */
  async manifestUrl(session: SwarmSession): Promise<string | undefined> {
    const { kind, url } = this.#stream;
    const signal = this.#signal;
    if (kind === "manifest") return url;
    if (this.offer.pending) return undefined;
    const service = this.offer.for(url);
    if (!service || !signal) return new URL(`rivulet.json${new URL(url).search}`, url).href;
    // Pages use the service only while they have a peer in the title's swarm, and may be able to reach nobody else.
    const { title } = new StreamNames(url, service, { ...DEFAULTS, signal, manifest: "" });
    const swarms = [await streamSwarmId(title, this.#platform.hasher)];
    const [content, geometry] = [this.#meeting, Geometry.growing()];
    session.input({ type: "content-added", content, geometry, have: emptyBitfield(geometry) });
    session.input({ type: "meet", content, swarms });
    return serviceUrl(signal, "/manifest", { url, watched: "1" });
  }
}
