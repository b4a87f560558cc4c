import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { deferred, settled } from "../../support/client/sample.ts";
import { bytesIn } from "../../support/client/site.ts";
import { openBrowser, VIDEO_BYTES } from "../../support/site/browser.ts";
import { waitFor } from "../../support/wait-for.ts";

test("a new instance can fetch immediately", async (t) => {
  const { open, plain } = openBrowser(t);
  assert.deepEqual(await bytesIn(await open().fetch("/video.bin")), VIDEO_BYTES);
  assert.deepEqual(plain, []);
});

test("before the visitor agrees nothing is joined, and the page fetches as without it", async (t) => {
  const { open, locks, engines, plain } = openBrowser(t);
  const consent = deferred<void>();
  const tab = open({ consent: consent.promise });
  let isReady = false;
  void tab.ready.then(() => {
    isReady = true;
  });
  assert.equal(await (await tab.fetch("/video.bin")).text(), "the origin's own");
  await settled();
  assert.deepEqual(
    [locks.requests, engines.length, isReady, tab.state, tab.role],
    [0, 0, false, "starting", undefined],
  );
  assert.deepEqual([plain, tab.lists("/video.bin")], [["/video.bin"], false]);

  consent.resolve();
  await tab.ready;
  assert.equal(tab.role, "leader");
  assert.deepEqual(await bytesIn(await tab.fetch("/video.bin")), VIDEO_BYTES);
});

test("a tab that was destroyed before the visitor agreed does not join when they do", async (t) => {
  const { open, locks } = openBrowser(t);
  const consent = deferred<void>();
  const tab = open({ consent: consent.promise });
  await tab.destroy();
  consent.resolve();
  await settled();
  assert.equal(locks.requests, 0);
  await assert.rejects(tab.ready, { code: "destroyed" });
});

test("a destroyed tab's fetch is the page's own, and nobody waits for it any more", async (t) => {
  const browser = openBrowser(t);
  browser.next.starts = false;
  const tab = browser.open();
  const waiting = tab.fetch("/video.bin");
  await waitFor(() => browser.engines.length > 0);
  await tab.destroy();
  assert.equal(await (await waiting).text(), "the origin's own");
  assert.equal(await (await tab.fetch("/video.bin")).text(), "the origin's own");
  await assert.rejects(tab.ready, { code: "destroyed" });
  assert.deepEqual([tab.state, tab.role, browser.engines[0]?.state], ["destroyed", undefined, "destroyed"]);
  // A second call does nothing.
  await tab.destroy();
});

test("a leader that is destroyed while its engine starts leaves no follower behind", async (t) => {
  const browser = openBrowser(t);
  browser.next.starts = false;
  const leader = browser.open();
  const follower = browser.open();
  await waitFor(() => browser.engines.length > 0);
  await settled();
  browser.next.starts = true;
  await leader.destroy();
  await follower.ready;
  assert.equal(follower.role, "leader");
});

test("a tab that is destroyed while the engine's script is on its way makes no engine", async (t) => {
  const { open, engines } = openBrowser(t);
  const script = deferred<never>();
  let asked = false;
  const loadEngine = () => {
    asked = true;
    return script.promise;
  };
  const tab = open({ loadEngine });
  await waitFor(() => asked);
  await tab.destroy();
  script.resolve((() => assert.fail()) as never);
  await settled();
  assert.equal(engines.length, 0);
  const next = open();
  await next.ready;
  assert.equal(next.role, "leader");
});

test("where tabs cannot hear each other, or there are no locks, each has an engine", async (t) => {
  const { open, engines } = openBrowser(t);
  const tabs = [open({ locks: undefined }), open({ locks: undefined })];
  await Promise.all(tabs.map(({ ready }) => ready));
  assert.deepEqual(
    tabs.map(({ role }) => role),
    ["leader", "leader"],
  );
  assert.equal(engines.length, 2);
});

test("a bad URL and an aborted signal fail as the page's own fetch would", async (t) => {
  const { open } = openBrowser(t);
  const tab = open();
  const reason = new Error("The visitor went on.");
  await assert.rejects(tab.fetch("/video.bin", { signal: AbortSignal.abort(reason) }), reason);
  await assert.rejects(tab.fetch("https://"), TypeError);
});

test("a listener that was taken off hears nothing more", async (t) => {
  const { open, engines } = openBrowser(t);
  const tab = open();
  const received: string[] = [];
  const listener = ({ path }: { readonly path: string }) => received.push(path);
  tab.on("piece", listener);
  const stop = tab.on("piece", ({ path }) => received.push(`again ${path}`));
  await tab.ready;
  const emit = (path: string) =>
    engines[0]?.emitter.emit("piece", { path, bytes: 1, source: { from: "store" } });
  emit("a");
  tab.off("piece", listener);
  emit("b");
  stop();
  emit("c");
  assert.deepEqual(received, ["a", "again a", "again b"]);
});

test("a page that is left keeps its stats until the listeners that send them have run", async (t) => {
  const { open, engines } = openBrowser(t);
  const page = asWindow(t);
  const figures: unknown[] = [];
  const onLead = () => () => void figures.push([tab.role, tab.stats.peerBytes]);
  const tab = open({ onLead });
  await tab.ready;
  Object.assign(engines[0] ?? {}, { stats: { ...tab.stats, peerBytes: 750 } });
  page.dispatchEvent(new Event("pagehide"));
  assert.deepEqual(figures, [["leader", 750]]);
  assert.deepEqual([tab.role, tab.stats.peerBytes], [undefined, 0]);
  await tab.destroy();
});

for (const [what, leaves, returns] of [
  ["goes into the browser's cache of pages", "pagehide", "pageshow"],
  ["is stopped in the background", "freeze", "resume"],
] as const)
  test(`a page that ${what} hands over, and joins again when it comes back`, async (t) => {
    const { open, engines } = openBrowser(t);
    const page = asWindow(t);
    const tab = open();
    await tab.ready;
    page.dispatchEvent(new Event(leaves));
    await waitFor(() => engines[0]?.state === "destroyed");
    assert.equal(tab.role, undefined);
    const other = open();
    await other.ready;
    assert.equal(other.role, "leader");
    page.dispatchEvent(new Event(returns));
    await waitFor(() => tab.state === "running");
    assert.deepEqual(await bytesIn(await tab.fetch("/video.bin")), VIDEO_BYTES);
    await tab.destroy();
    page.dispatchEvent(new Event(returns));
    assert.equal(tab.role, undefined);
  });

/** Stands for the window, which Node lacks. */
function asWindow(t: TestContext): EventTarget {
  const page = new EventTarget();
  for (const name of ["addEventListener", "removeEventListener"] as const) {
    Object.assign(globalThis, { [name]: page[name].bind(page) });
    t.after(() => Reflect.deleteProperty(globalThis, name));
  }
  return page;
}

test("a relative URL means what it meant when it was asked for", async (t) => {
  const { open, plain } = openBrowser(t);
  let pageUrl = "https://site.example/hats/";
  const tab = open({
    get pageUrl() {
      return pageUrl;
    },
  });
  const asked = tab.fetch("prices.csv");
  pageUrl = "https://site.example/";
  await asked;
  assert.deepEqual(plain, ["/hats/prices.csv"]);
});

test("each guarded tab has an engine of its own, which gets its login", async (t) => {
  const { open, engines } = openBrowser(t);
  const guarded = { authHeaders: ["Authorization"], token: "token" };
  const tabs = [open(), open({}, guarded), open({}, guarded)];
  await Promise.all(tabs.map(({ ready }) => ready));
  assert.deepEqual(
    tabs.map(({ role }) => role),
    ["leader", "leader", "leader"],
  );
  const fetches = engines.map((engine) => t.mock.method(engine, "fetchListed"));
  const login = { headers: { authorization: "Bearer ann" }, credentials: "include" } as const;
  assert.deepEqual(await bytesIn((await tabs[2]?.fetch("/video.bin", login)) ?? assert.fail()), VIDEO_BYTES);
  const { headers, credentials } = fetches.flatMap(({ mock }) => mock.calls)[0]?.arguments[1] ?? {};
  assert.deepEqual({ headers, credentials }, login);
});
