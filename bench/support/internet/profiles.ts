/** The network profile of all homes in a run. */
export interface NetworkProfile {
  /** Round trip between two homes, and between a home and the origin. */
  readonly peerRttMs: number;
  readonly originRttMs: number;
  readonly downMbit: number;
  readonly upMbit: number;
  /** Packet loss in each direction between two homes; half of it to and from the origin. */
  readonly lossPercent: number;
  /** Each direction of a home's link queues what it sends in this time, and drops the rest. */
  readonly queueMs: number;
}

export const PROFILE_NAMES = ["city", "continent", "far"] as const;
export type ProfileName = (typeof PROFILE_NAMES)[number];

export const PROFILES: Readonly<Record<ProfileName, NetworkProfile>> = {
  city: { peerRttMs: 30, originRttMs: 15, downMbit: 50, upMbit: 10, lossPercent: 0, queueMs: 100 },
  continent: { peerRttMs: 100, originRttMs: 20, downMbit: 20, upMbit: 3, lossPercent: 0.5, queueMs: 100 },
  far: { peerRttMs: 200, originRttMs: 30, downMbit: 20, upMbit: 3, lossPercent: 1.5, queueMs: 100 },
};

export const BYTES_PER_MBIT = 125_000;
