import type { PeerId } from "../../base/ids.ts";
import { second } from "../../base/time.ts";
import type { Hooks, Plugin } from "../../client/session/plugin.ts";
import type { SessionContext } from "../../client/session/session-parts.ts";
import { isAnswer } from "../../engine/signals.ts";
import { DEFAULT_LIMITS } from "../../platform/webrtc/peer-connection.ts";
import { reportedTitle } from "../../segments/reported-title.ts";
import { Reporter } from "./reporter.ts";

/** ICE succeeds well within this time, so a dial that is older when the page closes has failed. */
const FAILED_AT_END_MS = 5 * second;
/** Anybody can send answers. */
const MAX_PENDING = 64;

export const reports: Plugin = { setUp };

/**
 * Reports the visit to the signaling server, with the outcomes of its dials through that server. A dial counts from its SDP
 * answer on: one that was refused, or whose peer has left, says nothing about the network.
 */
function setUp(context: SessionContext): Hooks {
  const { account, quality, environment } = context;
  const { now } = environment;
  /** When each dial that is not open yet was answered. */
  const pending = new Map<PeerId, number>();
  let reporter: Reporter | undefined;
  return {
    async beforeConnect({ policy }) {
      reporter = new Reporter({ now, account, policy, quality });
      // The page cancels its dials.
      policy.onChange(() => policy.connects || pending.clear());
    },
    onReportChannel: (channel) => reporter?.welcomed(channel),
    onStart: ({ ledger }) =>
      reporter?.start((isEnd) => {
        ledger.read();
        const failedBefore = now() - (isEnd ? FAILED_AT_END_MS : DEFAULT_LIMITS.connectTimeoutMs);
        for (const [peer, answeredAt] of pending)
          if (answeredAt <= failedBefore && pending.delete(peer)) account.add("dials", 1);
      }),
    onVideo: (video, requested) => reporter?.played(video, () => reportedTitle(video, requested, context)),
    mayReceive({ from, signal }) {
      if (isAnswer(signal) && !pending.has(from) && pending.size < MAX_PENDING) pending.set(from, now());
      return true;
    },
    onUnknownPeer: (peer) => pending.delete(peer),
    onEvent(event) {
      if (event.type !== "peer-connected" || !pending.delete(event.peer)) return;
      account.add("dials", 1);
      account.add("dialsOpened", 1);
    },
    close: () => reporter?.close(),
  };
}
