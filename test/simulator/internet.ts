import type { LinkOptions } from "./link.ts";
import { link } from "./scenarios.ts";
import { World } from "./world.ts";

/** A network profile: identical home links, and their distance to the origin and the signaling server. */
export interface Conditions {
  readonly peerRoundTripMs: number;
  readonly originRoundTripMs: number;
  readonly downMbit: number;
  readonly upMbit: number;
  /** The share of packets that is lost each way between two homes; half as many are between a home and the origin. */
  readonly loss: number;
  /** The length of the router's queue in each direction. */
  readonly queueMs: number;
}

export const CONDITIONS = {
  city: { peerRoundTripMs: 30, originRoundTripMs: 15, downMbit: 50, upMbit: 10, loss: 0, queueMs: 100 },
  continent: {
    peerRoundTripMs: 100,
    originRoundTripMs: 20,
    downMbit: 20,
    upMbit: 3,
    loss: 0.005,
    queueMs: 100,
  },
  far: { peerRoundTripMs: 200, originRoundTripMs: 30, downMbit: 20, upMbit: 3, loss: 0.015, queueMs: 100 },
} as const satisfies Record<string, Conditions>;

export type ProfileName = keyof typeof CONDITIONS;

/** Round trips of ICE, DTLS and SCTP until a channel is open, and of TCP, TLS and the upgrade until a WebSocket is. */
const CHANNEL_ROUND_TRIPS = 5;
const WEBSOCKET_ROUND_TRIPS = 3;

/** A home link of this profile, for a host that differs from the others. */
export function home(name: ProfileName, changes: Partial<Conditions> = {}): LinkOptions {
  const { upMbit, downMbit, peerRoundTripMs, queueMs, loss } = { ...CONDITIONS[name], ...changes };
  return { ...link(upMbit, downMbit, peerRoundTripMs / 4), packets: { queueMs, loss: loss / 2 } };
}

export type Changes = Partial<Conditions> & { readonly seed?: number; readonly checked?: boolean };

/** A world in which every host has this profile's home link. */
export function internet(name: ProfileName, { seed = 1, checked = true, ...changes }: Changes = {}): World {
  const { peerRoundTripMs, originRoundTripMs } = { ...CONDITIONS[name], ...changes };
  return new World({
    seed,
    host: { link: home(name, changes) },
    origin: { roundTripMs: originRoundTripMs },
    tracker: { latencyMs: originRoundTripMs / 2, connectMs: WEBSOCKET_ROUND_TRIPS * originRoundTripMs },
    options: { iceMs: CHANNEL_ROUND_TRIPS * peerRoundTripMs, checked },
  });
}
