import type { Outgoing } from "../outgoing.ts";
import { POLICY_STEP_MS, type PolicyEnforcer } from "./policy-enforcer.ts";

/** Runs the enforcer's steps while it has work. Returns the function that stops it. */
export function runPolicies(enforcer: PolicyEnforcer, deliver: (outgoing: Outgoing[]) => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const schedule = () => {
    timer ??= setTimeout(step, POLICY_STEP_MS).unref();
  };
  const step = () => {
    deliver(enforcer.step());
    clearTimeout(timer);
    timer = undefined;
    if (enforcer.hasWork) schedule();
  };
  enforcer.onWork = (isUrgent) => (isUrgent ? step() : schedule());
  return () => {
    enforcer.onWork = () => {};
    clearTimeout(timer);
  };
}
