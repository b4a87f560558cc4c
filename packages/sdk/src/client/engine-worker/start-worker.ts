import { trustedUrl } from "../../platform/trusted-url.ts";

/** `rivulet-worker.js` runs an engine only in a worker of this name; developer tools show it too. */
export const WORKER_NAME = "rivulet-engine";

/** A worker's first message. */
export interface WorkerHello {
  readonly version: string;
  /** Whether this browser has data channels in workers. */
  readonly hasChannels: boolean;
}

export interface StartedWorker {
  readonly url: string;
  /** Undefined when the browser refused to create it. */
  readonly worker?: Worker;
  /** Undefined when the script does not run. Never rejects. */
  readonly hello: Promise<WorkerHello | undefined>;
}

/** Starts `rivulet-worker.js` as a worker. Undefined where workers are not used. */
export function startWorker(url: string): StartedWorker | undefined {
  // Safari has data channels in workers, but no test runs there.
  if (typeof Worker !== "function" || navigator.vendor?.startsWith("Apple")) return undefined;
  try {
    const worker = new Worker(trustedUrl(url), { type: "module", name: WORKER_NAME });
    const hello = new Promise<WorkerHello | undefined>((resolve) => {
      worker.onmessage = ({ data }) => resolve(data);
      worker.onerror = (event) => {
        // The engine falls back to the page, so the page must not see an uncaught error.
        event.preventDefault();
        resolve(undefined);
      };
    });
    return { url, worker, hello };
  } catch {
    return { url, hello: Promise.resolve(undefined) };
  }
}
