import type { Viewer } from "#test/support/pages/stage.ts";

/** Counts the pieces that the page's own thread sends to peers, hashes and stores, and the workers that it has. */
export const COUNTER = `<script>
window.work = { send: 0, digest: 0, put: 0 };
for (const [type, name] of [[RTCDataChannel, "send"], [SubtleCrypto, "digest"], [IDBObjectStore, "put"]]) {
  const method = type.prototype[name];
  type.prototype[name] = function (...given) {
    if (given.some((one) => one?.byteLength > 10000 && one.byteLength < 100000)) work[name]++;
    return method.apply(this, given);
  };
}
window.workers = 0;
window.Worker = class extends Worker {
  constructor(...given) { super(...given); workers++; }
  terminate() { super.terminate(); workers--; }
};
</script><link rel="icon" href="data:,">`;

export const NO_WORK = { send: 0, digest: 0, put: 0 };

export function workOf({ page }: Viewer): Promise<typeof NO_WORK> {
  return page.evaluate("work") as Promise<typeof NO_WORK>;
}
