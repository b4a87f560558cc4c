import { isProbe } from "./test-origin-log.ts";

/** What goes wrong with the requests for one path; several things may. */
export interface Fault {
  /** How many requests it affects; all when absent. */
  readonly times?: number;
  /** A request for one byte is not affected, so that peers may serve the file. */
  readonly exceptProbes?: boolean;
  /** The fault of later requests. */
  readonly afterwards?: Fault;
  /** Respond with this status and no content. */
  readonly status?: number;
  /** The Retry-After header that goes with the status. */
  readonly retryAfter?: string;
  /** Respond to a Range request with 200 and the whole file. */
  readonly ignoreRange?: boolean;
  /** Drop the connection after this many bytes of the body. */
  readonly cutAfterBytes?: number;
  /** Send nothing more after this many bytes of the body, but keep the connection. */
  readonly stallAfterBytes?: number;
  /** Drop the connection without a response. */
  readonly down?: boolean;
  /** Never respond, but keep the connection. */
  readonly silent?: boolean;
  /** Respond normally, but only once this has settled. */
  readonly until?: Promise<unknown>;
  /** False headers: another ETag, a wrong Content-Range, a Content-Encoding. Those that go with the status, too. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** The fault of this request, which counts as one of its `times`. `"*"` is for paths without a fault of their own. */
export function takeFault(faults: Map<string, Fault>, path: string, range?: string): Fault {
  const name = faults.has(path) ? path : "*";
  const fault = faults.get(name);
  if (!fault || (fault.exceptProbes && isProbe(range))) return {};
  if (fault.times !== undefined) {
    if (fault.times > 1) faults.set(name, { ...fault, times: fault.times - 1 });
    else if (fault.afterwards) faults.set(name, fault.afterwards);
    else faults.delete(name);
  }
  return fault;
}
