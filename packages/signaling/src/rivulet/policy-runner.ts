import type { Outgoing } from "../outgoing.ts";
import type { Policies } from "../services/policy/service.ts";
import type { SiteGroups } from "../services/site-groups/service.ts";
import { POLICY_STEP_MS, type PolicyEnforcer } from "./policy-enforcer.ts";

interface RunnerParts {
  readonly policies: Policies;
  readonly siteGroups: SiteGroups;
  readonly enforcer: PolicyEnforcer;
  readonly deliver: (outgoing: readonly Outgoing[]) => void;
}

/** Passes changed policies and site groups to the enforcer, and runs its steps while it has work. Returns the function that stops it. */
export function runPolicies({ policies, siteGroups, enforcer, deliver }: RunnerParts): () => void {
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
  enforcer.onWork = schedule;
  const onChange = () => {
    enforcer.policiesChanged();
    step();
  };
  policies.watch(onChange);
  siteGroups.onChange = onChange;
  siteGroups.file.watch();
  return () => {
    policies.close();
    siteGroups.file.close();
    siteGroups.onChange = () => {};
    enforcer.onWork = () => {};
    clearTimeout(timer);
  };
}
