import { randomBytes } from "node:crypto";
import { toHex } from "../../base/bytes.ts";
import { parseContentId } from "../../base/ids.ts";
import { type ServiceOffer, serviceUrl } from "../../client/media/service-offer.ts";
import { DEFAULTS } from "../../client/options.ts";
import { emptyBitfield } from "../../content/bitfield.ts";
import { Geometry } from "../../content/geometry.ts";
import { streamSwarmId } from "../../content/stream-swarms.ts";
import type { PeerPlatform } from "../../platform/peer-platform.ts";
import type { SwarmSession } from "../../runtime/swarm-session.ts";
import { StreamNames } from "../../segments/stream-names.ts";

/** A live stream, by the URL that the pages have of it. */
export interface StreamUrl {
  readonly kind: "manifest" | "playlist";
  readonly url: string;
}

export interface StreamSource {
  readonly stream: StreamUrl;
  readonly signal: string | undefined;
  readonly platform: Pick<PeerPlatform, "now" | "random" | "hasher">;
}

/** An empty content, which the engine needs to join a meeting swarm. */
const MEETING = parseContentId(toHex(randomBytes(32)));

/**
 * Finds a stream's manifest as a page does: by its own URL, at the manifest service, or beside the playlist. Undefined until the
 * signaling server has said whether it has a manifest service. That may change when it restarts.
 */
export async function findManifestUrl(source: StreamSource, offer: ServiceOffer, session: SwarmSession) {
  const { stream, signal, platform } = source;
  const { kind, url } = stream;
  if (kind === "manifest") return url;
  if (offer.pending) return undefined;
  const service = offer.for(url);
  if (!service || !signal) return new URL(`rivulet.json${new URL(url).search}`, url).href;
  // Pages use the service only while they have a peer in the title's swarm, and may be able to reach nobody else.
  const { title } = new StreamNames(url, service, { ...DEFAULTS, signal, manifest: "" });
  const swarms = [await streamSwarmId(title, platform.hasher)];
  const [content, geometry] = [MEETING, Geometry.growing()];
  session.input({ type: "content-added", content, geometry, have: emptyBitfield(geometry) });
  session.input({ type: "meet", content, swarms });
  return serviceUrl(signal, "/manifest", { url, watched: "1" });
}
