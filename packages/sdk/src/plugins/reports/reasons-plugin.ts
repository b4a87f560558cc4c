import { type Plugin, provided } from "../../client/session/plugin.ts";
import { FallbackClassifier } from "./fallback-classifier.ts";

export const reasons: Plugin = {
  start({ parts: { environment, unreachable, conditions, policy, discovery }, hooks }) {
    const classifier = new FallbackClassifier({
      now: environment.now,
      unreachable,
      restriction: () => {
        if (conditions.sharingLimit === "no-peers") return "visitor-policy";
        return policy.reason ?? (conditions.isBandwidthLow ? "low-bandwidth" : undefined);
      },
      isUnpaired: () => !!provided(hooks, "nat")?.limitsPairing && policy.audience.hasOthers,
    });
    classifier.onState(discovery.state);
    return classifier;
  },
};
