import { CpuGovernor } from "../client/cpu/governor.ts";
import type { Plugin } from "../client/session/plugin.ts";

/** Limits sharing while the device has too little CPU for its video. */
export const cpu: Plugin = {
  start({ parts: { environment, conditions, debug } }) {
    const { now, watchStrain } = environment;
    if (!watchStrain) return undefined;
    const governor = new CpuGovernor();
    let timer: ReturnType<typeof setTimeout> | undefined;
    const review = () => {
      governor.review(now());
      const { limit, reviewAt } = governor;
      clearTimeout(timer);
      if (reviewAt !== undefined) timer = setTimeout(review, reviewAt - now());
      if (limit === conditions.cpuLimit) return;
      debug.write("peers", `CPU limit: ${limit}`);
      conditions.setCpuLimit(limit);
    };
    const unwatch = watchStrain((strain) => {
      governor.strained(strain, now());
      review();
    });
    return {
      close() {
        unwatch();
        clearTimeout(timer);
      },
    };
  },
};
