// Reports of large loads are shared by all of a page's scripts.
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { GivenOptions } from "#sdk/client/options.ts";
import type { AppLoader } from "#sdk/page/app/app-visit.ts";
import type { AwakePage } from "#sdk/page/awake-page.ts";
import { BaseRivulet } from "#sdk/page/base-rivulet.ts";
import { reportLargeLoad } from "#sdk/page/large-loads.ts";
import { Visit } from "#sdk/page/visit/visit.ts";
import { pageShared } from "#sdk/platform/page-shared.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

const FILE = "https://site.example/a.bin";
const MANIFEST = Buffer.from(JSON.stringify({ resources: [{ path: "a.bin", size: 5e6, root: "AA" }] }));
const LOAD_MS = 300;
/** A download that ends after this time, and that peers could not have taken over. */
const fast = (ms: number) => () => sleep(ms).then(() => false);

/** A site's page, whose `load` comes after `LOAD_MS`. Its server names another visitor in reply to each announce. */
async function open(t: TestContext, isReturn: boolean, own: Pick<GivenOptions, "prefetchBytes"> = {}) {
  const times: { socket?: number; engine?: number } = {};
  const events = new EventTarget();
  let receive = (_message: object): unknown => undefined;
  t.mock.method(crypto.subtle, "digest", async () => new ArrayBuffer(32));
  useVirtualTime(t);
  replaceFor(t, globalThis, {
    ...{
      RTCPeerConnection: class {},
      RTCDataChannel: class {},
      localStorage: undefined,
      navigator: { userAgent: "" },
    },
    location: new URL(FILE),
    addEventListener: events.addEventListener.bind(events),
    removeEventListener() {},
    document: { querySelectorAll: () => [] },
    fetch: async () => ({ url: "", headers: new Headers(), arrayBuffer: async () => MANIFEST }),
    WebSocket: class {
      readyState = 1;
      onmessage?: (event: { data: string }) => unknown;
      constructor() {
        times.socket = performance.now();
        receive = (message) => this.onmessage?.({ data: JSON.stringify(message) });
        queueMicrotask(() => receive({ type: "welcome" }));
      }
      send(text: string): void {
        const { type, content } = JSON.parse(text);
        if (type === "announce")
          void receive({ type: "peers", content, peers: [{ peer: "other" }], members: 2 });
      }
      close(): void {}
    },
  });
  class TimedVisit extends Visit {
    protected readonly waitingSite = undefined;
    override readonly isReturn = isReturn;

    protected open(): Promise<AwakePage> {
      times.engine = performance.now();
      return new Promise(() => undefined);
    }
  }
  const options = { signal: "wss://signal.example", manifest: "https://site.example/rivulet.json", ...own };
  const loader = { load: () => new Promise(() => undefined) } as unknown as AppLoader;
  const visit = new TimedVisit(loader, options, { worker: "/rivulet-sw.js" });
  const rivulet = new BaseRivulet(visit);
  t.after(() => {
    visit.close();
    void rivulet.destroy();
    pageShared<unknown[]>("large-loads", []).length = 0;
  });
  visit.start(options, true);
  setTimeout(() => events.dispatchEvent(new Event("load")), LOAD_MS);
  return { times, receive: (message: object) => receive(message) };
}

test("a first page connects at once, and loads the engine for a peer half a second after load", async (t) => {
  const { times } = await open(t, false);
  await sleep(10_000);
  assert.deepEqual(times, { socket: 0, engine: LOAD_MS + 500 });
});

test("it also waits for the end of a download that is too fast for peers", async (t) => {
  const { times } = await open(t, false);
  await sleep(700);
  const download = sleep(1500).then(() => false);
  reportLargeLoad(FILE, () => download);
  await sleep(10_000);
  assert.equal(times.engine, 700 + 1500 + 900);
});

test("it does not wait for a slow one, nor for load", async (t) => {
  const { times } = await open(t, false);
  reportLargeLoad(FILE, (bytes) => sleep(200).then(() => bytes === 5e6));
  await sleep(10_000);
  assert.equal(times.engine, 200);
});

test("a return connects two seconds after load, also if it reads a large file from the device", async (t) => {
  const { times } = await open(t, true);
  reportLargeLoad(FILE, fast(0));
  await sleep(10_000);
  assert.deepEqual(times, { socket: LOAD_MS + 2000, engine: LOAD_MS + 2000 });
});

test("a return connects as soon as a large download begins", async (t) => {
  const { times } = await open(t, true);
  await sleep(100);
  reportLargeLoad(FILE);
  await sleep(10_000);
  assert.deepEqual(times, { socket: 100, engine: 100 });
});

test("a page that prefetches nothing loads the engine for a peer only once it has a slow download", async (t) => {
  const { times } = await open(t, false, { prefetchBytes: 0 });
  reportLargeLoad(FILE, fast(1000), true);
  await sleep(10_000);
  assert.deepEqual({ ...times }, { socket: 0 });
  reportLargeLoad(FILE);
  await sleep(1000);
  assert.equal(times.engine, 10_000);
});

test("such a page also loads it for a visitor who wants its files", async (t) => {
  const { times, receive } = await open(t, false, { prefetchBytes: 0 });
  await sleep(10_000);
  receive({ type: "introduce", from: "other" });
  await sleep(1000);
  assert.equal(times.engine, 10_000);
});
