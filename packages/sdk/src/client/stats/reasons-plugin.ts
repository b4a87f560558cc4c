import { type Plugin, provided } from "../plugin.ts";
import { FallbackClassifier } from "./fallback-classifier.ts";

export const reasons: Plugin = {
  start({ parts: { environment, unreachable, conditions, policy, discovery }, hooks }) {
    const classifier = new FallbackClassifier({
      now: environment.now,
      unreachable,
      restriction: () => (conditions.sharingLimit === "no-peers" ? "visitor-policy" : policy.reason),
      isUnpaired: () => !!provided(hooks, "nat")?.limitsPairing && policy.audience.hasOthers,
    });
    classifier.onState(discovery.state);
    return classifier;
  },
};
