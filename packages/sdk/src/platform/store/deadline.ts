import { second } from "../../base/time.ts";
import { resultWithin } from "../timers.ts";
import type { Connection } from "./connection.ts";

/** A transaction waits behind the writes of all tabs. On a busy disk those take seconds; that of a frozen tab may never end. */
export const DEADLINE_MS = 10 * second;

/**
 * The connection, but a transaction that misses the deadline rejects, although it may still commit. Until it ends, further
 * ones reject immediately: they would only wait behind it.
 */
export function withDeadline(connection: Connection, deadlineMs: number): Connection {
  const late = new Set<Promise<unknown>>();
  return {
    close: connection.close,
    async store(mode, use) {
      if (late.size === 0) {
        const ended = connection.store(mode, use).then((result) => ({ result }));
        const inTime = await resultWithin(deadlineMs, ended);
        if (inTime) return inTime.result;
        late.add(ended);
        const forget = () => late.delete(ended);
        ended.then(forget, forget);
      }
      throw new Error(`A transaction is blocked for over ${deadlineMs} ms`);
    },
  };
}
