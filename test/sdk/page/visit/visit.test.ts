import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { AppLoader } from "#sdk/page/app/app-visit.ts";
import { AppVisit } from "#sdk/page/app/app-visit.ts";
import type { AwakePage } from "#sdk/page/awake-page.ts";
import { BaseRivulet } from "#sdk/page/base-rivulet.ts";
import type { SiteOptions } from "#sdk/page/script-attributes.ts";
import { Visit } from "#sdk/page/visit/visit.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";
import { useVirtualTime } from "#test/support/client/virtual-time.ts";

test("before consent, a page neither holds nor counts what its player loads", (t) => {
  replaceFor(t, globalThis, { addEventListener() {}, document: { querySelectorAll: () => [] } });
  const visit = new AppVisit({} as AppLoader, { signal: "wss://signal.example" }, undefined);
  const events: number[] = [];
  new BaseRivulet(visit).on("piece", ({ bytes }) => events.push(bytes));
  const load = () => {
    visit.hold("https://cdn.example/1.ts", new Uint8Array(1000), {});
    visit.bypassed(500);
    return [visit.held.latest.length, visit.stats.originBytes];
  };
  assert.deepEqual(load(), [0, 0]);
  visit.allow();
  assert.deepEqual(load(), [1, 500]);
  assert.deepEqual(events, [1000, 500]);
});

/** Resolves with the time at which a page without a player begins to load its engine. */
function engineStartMs(
  t: TestContext,
  engineStart: SiteOptions["engineStart"],
  use?: (rivulet: BaseRivulet) => void,
) {
  useVirtualTime(t);
  replaceFor(t, globalThis, {
    ...{
      RTCPeerConnection: class {},
      RTCDataChannel: class {},
      addEventListener() {},
      removeEventListener() {},
    },
    document: { querySelectorAll: () => [] },
    fetch: async () => new Response(),
    localStorage: undefined,
  });
  const { promise, resolve } = Promise.withResolvers<number>();
  class TimedVisit extends Visit {
    protected readonly waitingSite = undefined;

    protected open(): Promise<AwakePage> {
      resolve(performance.now());
      return new Promise(() => undefined);
    }
  }
  // With `patienceMs`, the engine starts without a peer.
  const options = { signal: "wss://signal.example", patienceMs: 1000 };
  // An earlier test in this process may have left a reason for advice.
  const loader = { load: () => Promise.reject(new Error("No such script.")) } as unknown as AppLoader;
  const visit = new TimedVisit(loader, options, engineStart && { engineStart });
  const rivulet = new BaseRivulet(visit);
  t.after(() => rivulet.destroy());
  visit.start(options, true);
  use?.(rivulet);
  return promise;
}

test("by default, a page without a player waits for no first frame", async (t) => {
  assert.equal(await engineStartMs(t, undefined), 0);
});

test('with data-engine-start="lazy", it waits 10 s', async (t) => {
  assert.equal(await engineStartMs(t, "lazy"), 10_000);
});

test("a request for a file ends that wait", async (t) => {
  const request = (rivulet: BaseRivulet) =>
    setTimeout(() => rivulet.fetch("https://site.example/a.bin"), 9999);
  assert.equal(await engineStartMs(t, "lazy", request), 9999);
});
