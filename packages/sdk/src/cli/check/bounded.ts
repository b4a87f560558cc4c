import { runInNewContext } from "node:vm";
import { fail } from "./checklist.ts";

/**
 * Runs synchronous work whose duration the site decides, such as its regular expressions or deeply nested markup.
 * @param timeoutMs that of a request. The work gets a part of it, because the other checks stand still meanwhile
 * @param what the start of a sentence
 */
export function bounded<T>(work: () => T, timeoutMs: number, what: string): T {
  try {
    return runInNewContext("work()", { work }, { timeout: Math.ceil(timeoutMs / 4) }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
    return fail(`${what} takes too long.`, "Simplify it, or raise --timeout.");
  }
}
