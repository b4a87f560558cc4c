import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import type { GivenOptions } from "#sdk/client/options.ts";
import { NO_STATS } from "#sdk/client/stats/statistics.ts";
import type { ElementServer } from "#sdk/page/tag/element-server.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { EARLY_SCRIPT, type Leading } from "#sdk/site/early/link.ts";
import type { ToServiceWorker } from "#sdk/site/service-worker/messages.ts";
import { ServiceWorkerClient } from "#sdk/site/service-worker-client.ts";
import { Site } from "#sdk/site/site.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const PAGE = "https://site.example/";
const DESKTOP = "Firefox/150";
const TV = "SMART-TV Firefox/150";
const nothing = () => undefined;

class MarkedLink extends EventTarget {
  readonly href = `${PAGE}game.zip`;
  readonly target = "_self";
  readonly dataset = {};
  readonly relList = { contains: () => false };
  readonly hasAttribute = () => true;
  readonly getAttribute = () => "";
}

/** The store's size as a leading page tells it to the early script, and with a download to the Service Worker. */
async function toldStoreBytes(t: TestContext, userAgent: string, options: Partial<GivenOptions>) {
  useVirtualTime(t);
  const told: Record<string, number> = {};
  const postMessage = (message: ToServiceWorker) => {
    if (message.rivulet === "download") told.download = message.link.storeBytes;
  };
  const controller = { scriptURL: `${PAGE}rivulet-sw.js`, postMessage };
  const serviceWorker = Object.assign(new EventTarget(), {
    controller,
    startMessages: nothing,
    getRegistration: async () => null,
  });
  replaceFor(t, globalThis, {
    ...{ window: globalThis, top: globalThis, location: new URL(PAGE), addEventListener: nothing },
    navigator: { userAgent, serviceWorker },
    document: { querySelectorAll: () => [], addEventListener: nothing },
    HTMLAnchorElement: MarkedLink,
  });
  const lead = ({ storeBytes }: Leading) => Object.assign(told, { early: storeBytes });
  Object.assign(globalThis, { [EARLY_SCRIPT]: { lead } });
  replaceFor(t, ServiceWorkerClient.prototype, { serves: async () => false, lead: nothing });

  const ready = Promise.resolve();
  const engine = {
    ready,
    stats: NO_STATS,
    sharing: { because: [] },
    hasPeers: false,
    on: () => nothing,
    lookUp: nothing,
  };
  const leader = { engine, started: ready, state: "running", report: nothing };
  const visit = {
    ...{ options, base: PAGE, siteOptions: { worker: "/rivulet-sw.js" }, scripts: {}, controller },
    page: { signal: t.signal },
    current: { ready, prefetch: nothing },
    requests: { personal: [], timings: [], ranges: [] },
    elements: undefined as ElementServer | undefined,
  };
  const onEngine = (connect: (tab: unknown) => unknown) => connect(leader);
  new Site(visit as never, { page: { role: {} }, onEngine } as never);

  const link = new MarkedLink();
  const click = new Event("click", { cancelable: true });
  visit.elements?.onEvent(Object.assign(click, { composedPath: () => [link] }));
  link.dispatchEvent(click);
  // The announced download ends without a reply.
  await sleep(2000);
  return told;
}

for (const [where, userAgent, options, mebibytes] of [
  ["a desktop", DESKTOP, {}, 512],
  ["a TV", TV, {}, 128],
  ["a TV with quotaBytes", TV, { quotaBytes: 600 * MIB }, 600],
  ["a desktop that stores in memory", DESKTOP, { store: "memory", quotaBytes: 600 * MIB }, 96],
  ["a TV behind a login", TV, { authHeaders: ["authorization"] }, 48],
  ["a TV with memoryBytes", TV, { store: "memory", memoryBytes: 100 * MIB }, 100],
] as const)
  test(`on ${where}, downloads count on a store of ${mebibytes} MiB`, async (t) => {
    const bytes = mebibytes * MIB;
    assert.deepEqual(await toldStoreBytes(t, userAgent, options), { early: bytes, download: bytes });
  });
