import type { FragmentLoaderContext, LoaderCallbacks, LoaderStats } from "hls.js";
import type { StartCopy } from "../../client/media/segment-copy.ts";
import type { GuardedSource } from "./guarded-source.ts";

type Callbacks = LoaderCallbacks<FragmentLoaderContext>;

/** Callbacks for hls.js's own loader that copy the segment, before hls.js transfers it to its worker. */
export function copying(callbacks: Callbacks, startCopy: StartCopy, source: GuardedSource): Callbacks {
  let isCopied = false;
  const copyOnce = (data: unknown, { loading }: LoaderStats, sent: unknown) => {
    if (isCopied) return;
    isCopied = true;
    const xhr = sent as XMLHttpRequest;
    const lines = xhr.getAllResponseHeaders().matchAll(/^(.*?): (.*)/gm);
    const headers = new Headers(Array.from(lines, (line) => line.slice(1) as [string, string]));
    const copy = startCopy({ status: xhr.status, headers });
    copy.add(new Uint8Array(data as ArrayBuffer));
    copy.end({ firstByteMs: loading.first - loading.start, bodyMs: loading.end - loading.first });
  };
  return {
    ...callbacks,
    // This loader reports progress once, with the whole body.
    onProgress(stats, context, data, sent) {
      source.guard(() => copyOnce(data, stats, sent));
      callbacks.onProgress?.(stats, context, data, sent);
    },
    onSuccess(response, stats, context, sent) {
      source.guard(() => copyOnce(response.data, stats, sent));
      callbacks.onSuccess(response, stats, context, sent);
    },
  };
}
