import { DEFAULTS } from "#signaling/config/assemble.ts";
import { type Assumptions, announcesPerSecond } from "./assumptions.ts";
import type { DialCost } from "./dial-cost.ts";
import type { ManifestCosts } from "./manifest-costs.ts";
import type { SignalingCosts } from "./signaling-costs.ts";

/** The CPU time of one report. It is assumed here; `npm run bench -- audience` includes the real one. */
const REPORT_US = 79;

export interface UnitCosts extends DialCost, SignalingCosts, ManifestCosts {
  readonly stunUs: number;
}

/** What an audience of one live stream needs. Rates are per second; `flash…` applies while everybody joins. */
export function estimate(viewers: number, costs: UnitCosts, assumed: Assumptions) {
  const { viewingSeconds, swarms, tracks, connections, flashSeconds } = assumed;
  const cores = (usPerViewerSecond: number) => (viewers * usPerViewerSecond) / 1e6;
  const dials = assumed.dialsPerViewing / viewingSeconds;
  const rejoinUs = costs.connectUs + swarms * costs.announceUs;
  // Each end pings. The server's WebSocket ping is taken to cost as much as the client's message.
  const signalingCores = cores(
    costs.connectUs / viewingSeconds +
      swarms * announcesPerSecond(assumed) * costs.announceUs +
      dials * costs.dialUs +
      REPORT_US / (DEFAULTS.reportMs / 1000) +
      (2 * costs.pingUs) / (DEFAULTS.heartbeatMs / 1000),
  );
  const lists = tracks / assumed.segmentSeconds;
  const manifestCores = cores(lists * costs.segmentListUs);
  const processes = Math.ceil(
    Math.max(viewers / assumed.viewersPerProcess, (signalingCores + manifestCores) / assumed.targetLoad),
  );
  const stun = dials * costs.stunRequestsPerDial + (connections * costs.stunKeepalivesPerMinute) / 60;
  const entries = assumed.chainFetcherShare / assumed.segmentSeconds;
  const plainGbit = (viewers * assumed.bitrateMbit) / 1000;
  return {
    viewers,
    processes,
    signalingCores,
    flashSignalingCores: signalingCores + cores((rejoinUs + connections * costs.dialUs) / flashSeconds),
    rejoinCpuSeconds: cores(rejoinUs) / processes,
    signalingGb: (viewers * costs.bytesPerViewer) / 1e9,
    stunRequests: viewers * stun,
    stunCores: cores(stun * costs.stunUs),
    manifestLists: viewers * lists,
    manifestCores,
    staticRequests: viewers * (entries + 1 / viewingSeconds),
    originGbit: plainGbit * (1 - assumed.offload),
    plainGbit,
  };
}

export type Estimate = ReturnType<typeof estimate>;

/** The number of viewers at which each limit is reached. */
export function limits(costs: UnitCosts, assumed: Assumptions) {
  const one = estimate(1, costs, assumed);
  return {
    stunAddressRate: DEFAULTS.stunAddressRate / one.stunRequests,
    stunRate: DEFAULTS.stunRate / one.stunRequests,
    stunCore: 1 / one.stunCores,
    signalingCore: 1 / one.signalingCores,
    flashSignalingCore: 1 / one.flashSignalingCores,
    manifestCore: 1 / one.manifestCores,
  };
}
