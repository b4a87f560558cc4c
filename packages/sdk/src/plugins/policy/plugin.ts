import { second } from "../../base/time.ts";
import type { Hooks, Plugin } from "../../client/session/plugin.ts";
import { isOffer, REFUSE } from "../../engine/signals.ts";
import type { Discovery } from "../../platform/tracker/discovery.ts";
import { enforceLimits } from "./enforce-limits.ts";
import { PagePolicy } from "./page-policy.ts";

/**
 * After a change of policy all pages announce together, and the first are told of nobody. So they announce again after
 * this time, in which every engine has reported that it uploads again.
 */
const SETTLE_MS = 12 * second;

/** After a restart the server's swarms fill again. Until then a low count must not close a page's connections. */
const REFILL_MS = 15 * second;

export const policy: Plugin = {
  setUp: ({ environment: { random, cohort, now }, signalingStorage, discovery, statsChanged }) => {
    const policy = new PagePolicy(random, signalingStorage, cohort);
    policy.onChange(statsChanged);
    return policyHooks(policy, discovery, now);
  },
  start: ({ parts, engine }) => ({ close: enforceLimits(parts, engine) }),
};

/**
 * Restricts the use of the signaling server to what the site's policy allows. The socket stays open whatever that says, for
 * the next policy and for the swarms' sizes.
 */
export function policyHooks(policy: PagePolicy, discovery: Discovery, now: () => number): Hooks {
  const { audience } = policy;
  let hasBeenUp = false;
  let settledAt = Number.NEGATIVE_INFINITY;
  let refilledAt = Number.NEGATIVE_INFINITY;
  return {
    policy,
    onServer(event) {
      if (event === "up") {
        if (hasBeenUp) refilledAt = now() + REFILL_MS;
        hasBeenUp = true;
      } else if (event === "closed") {
        hasBeenUp = false;
        audience.clear();
      } else {
        audience.expectNoResponse();
        policy.review();
      }
    },

    // That of a welcome comes before the announces are sent, so a page that may not announce is never listed.
    onPolicy(site) {
      if (!policy.adopt(site)) return;
      if (hasBeenUp) settledAt = now() + SETTLE_MS;
      if (!policy.announces) audience.clear();
      discovery.announceAgain();
      policy.review();
    },

    beforeAnnounce(swarm, announcement) {
      if (!policy.announces) return undefined;
      audience.announced(swarm, announcement.watched);
      return {
        ...announcement,
        // The server lists a peer without free slots to nobody.
        ...(!policy.seeds && { free: 0, complete: false }),
        ...(policy.group === "dry-run" && { want: 0 }),
      };
    },

    onLeave(swarm) {
      audience.left(swarm);
      policy.review();
    },

    beforePeers(swarm, { candidates, intervalMs, members }) {
      const [before, after] = [audience.of(swarm), members ?? 1];
      const { minViewers } = policy.site;
      const isRefilling = now() < refilledAt && after < minViewers && before >= minViewers;
      audience.counted(swarm, isRefilling ? before : after);
      policy.review();
      const settlesInMs = (isRefilling ? refilledAt : settledAt) - now();
      return {
        candidates: policy.admits(swarm) ? candidates : [],
        intervalMs: settlesInMs > 0 ? Math.min(intervalMs, settlesInMs) : intervalMs,
        members,
      };
    },

    // An engine in a worker may have sent a signal before it learned of the policy.
    maySend: () => policy.connects,

    mayReceive({ from, content, dial, signal }) {
      if (!isOffer(signal) || (policy.seeds && policy.admits(content))) return policy.connects;
      // A refusal has no address, and spares the other side a timeout that it would blame on its network.
      if (policy.announces) discovery.server?.introduce({ to: from, content, dial, signal: REFUSE });
      return false;
    },
  };
}
