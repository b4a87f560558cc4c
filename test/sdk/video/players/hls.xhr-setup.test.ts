import assert from "node:assert/strict";
import { test } from "node:test";
import Hls, { type FragmentLoaderContext, type HlsConfig, LoadStats } from "hls.js";
import { rivuletHls } from "#sdk/video/players/hls.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { FakeSource, settled, withGlobals } from "../../../support/players/segment-fakes.ts";

/** The part of an XMLHttpRequest that hls.js uses here. */
class FakeXhr {
  static sent: string[] = [];
  /** Stands for a script that monitors the page's requests. */
  static monitor = (_xhr: FakeXhr): void => undefined;
  readyState = 0;
  withCredentials = false;
  onload: unknown = null;
  #url = "";

  open(_method: string, url: string): void {
    FakeXhr.monitor(this);
    this.#url = url;
    this.readyState = 1;
  }
  setRequestHeader(): void {
    if (this.readyState === 0) throw new Error("InvalidStateError");
  }
  addEventListener(): void {}
  abort(): void {}
  send(): void {
    FakeXhr.sent.push(this.#url);
  }
}

const BROWSER = { self: globalThis, XMLHttpRequest: FakeXhr };

const URL = "https://cdn.example/1.ts";
const loadPolicy = { maxTimeToFirstByteMs: 0, maxLoadTimeMs: 1000, timeoutRetry: null, errorRetry: null };

/** Loads a segment on a page with an `xhrSetup`, and reports who requested it. */
function load(
  xhrSetup: (xhr: XMLHttpRequest, url: string) => unknown,
  context: object = {},
  settings: object = {},
) {
  FakeXhr.sent = [];
  const source = new FakeSource();
  const config = { ...Hls.DefaultConfig, xhrSetup, ...settings } as HlsConfig;
  const loader = new (rivuletHls(source).fLoader)(config);
  const errors: number[] = [];
  const onError = ({ code }: { code: number }) => void errors.push(code);
  const callbacks = { onSuccess: () => {}, onError, onTimeout: () => {} };
  const requests = { url: URL, responseType: "arraybuffer", ...context } as FragmentLoaderContext;
  loader.load(requests, { loadPolicy, maxRetry: 0, timeout: 0, retryDelay: 0, maxRetryDelay: 0 }, callbacks);
  const end = async () => {
    await settled();
    loader.destroy();
    return { through: source.requests.map(({ url }) => url), sent: FakeXhr.sent };
  };
  return { source, loader, end, errors };
}

test("with an xhrSetup that only changes the URL, or nothing, the segment comes through Rivulet", async (t) => {
  withGlobals(t, BROWSER);
  assert.deepEqual(await load(() => undefined).end(), { through: [URL], sent: [] });
  const signed = load((xhr, url) => xhr.open("GET", `${url}?signature=1`));
  assert.deepEqual(await signed.end(), { through: [`${URL}?signature=1`], sent: [] });
});

test("a header is noticed also when xhrSetup leaves it to hls.js to open the request", async (t) => {
  withGlobals(t, BROWSER);
  const report = load((xhr) => xhr.setRequestHeader("CMCD-Session", "1"), { rangeStart: 5, rangeEnd: 10 });
  assert.deepEqual(await report.end(), { through: [URL], sent: [] });
  assert.deepEqual(Object.fromEntries(report.source.last.headers), {
    "cmcd-session": "1",
    range: "bytes=5-9",
  });
  const personal = load(async (xhr) => {
    await settled();
    xhr.setRequestHeader("Authorization", "visitor-1");
  });
  await settled();
  await settled();
  assert.deepEqual(await personal.end(), { through: [], sent: [URL] });
});

test("a page that listens to its requests gets them, but listeners of a monitoring script do not count", async (t) => {
  withGlobals(t, BROWSER);
  const listens = load((xhr) => xhr.addEventListener("load", () => undefined));
  assert.deepEqual(await listens.end(), { through: [], sent: [URL] });
  const handles = load((xhr) => {
    xhr.onload = () => undefined;
  });
  assert.deepEqual(await handles.end(), { through: [], sent: [URL] });
  t.after(() => {
    FakeXhr.monitor = () => undefined;
  });
  FakeXhr.monitor = (xhr) => xhr.addEventListener();
  assert.deepEqual(await load((xhr, url) => xhr.open("GET", url)).end(), { through: [URL], sent: [] });
});

test("a segment that is aborted during xhrSetup is not requested", async (t) => {
  withGlobals(t, BROWSER);
  for (const how of ["abort", "destroy"] as const) {
    const { loader, end } = load(settled);
    await Promise.resolve();
    loader[how]();
    await settled();
    assert.deepEqual(await end(), { through: [], sent: [] }, how);
  }
});

test("a timeout that xhrSetup sets limits the wait for peers, and ends the load as a network error", async (t) => {
  withGlobals(t, BROWSER);
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { source, errors, end } = load((xhr) => {
    xhr.timeout = 500;
  });
  await settled();
  assert.equal(source.last.init.playback?.timeoutMs, 500);
  t.mock.timers.tick(499);
  assert.deepEqual([errors, source.open], [[], 1]);
  t.mock.timers.tick(1);
  assert.deepEqual([errors, source.open], [[0], 0]);
  await end();
});

test("the signal of a request from fetchSetup ends the load as a network error", async (t) => {
  withGlobals(t, BROWSER);
  const timeout = new AbortController();
  const request = new Request(URL, { signal: timeout.signal });
  const settings = {
    progressive: true,
    loader: class {
      stats = new LoadStats();
    },
    fetchSetup: () => request,
  };
  const { source, errors, end } = load(() => undefined, {}, settings);
  await settled();
  assert.equal(source.open, 1);
  timeout.abort();
  assert.deepEqual([errors, source.open, request.signal.aborted], [[0], 0, true]);
  await end();
});

test("a segment that a subclass of hls.js's loader gets through Rivulet does not count as bypassed", async (t) => {
  withGlobals(t, BROWSER);
  const loader = class extends Hls.DefaultConfig.loader {};
  const { source, end } = load((xhr, url) => xhr.open("GET", `${url}?a`), {}, { loader });
  await settled();
  await source.last.respond(Uint8Array.of(1));
  assert.deepEqual(await end(), { through: [`${URL}?a`], sent: [] });
  assert.deepEqual(source.bypassedBytes, []);
});

test("a subclass sends a request for text itself, and one with a header of the page", async (t) => {
  withGlobals(t, BROWSER);
  const loader = class extends Hls.DefaultConfig.loader {};
  for (const context of [{ responseType: "text" }, { headers: { Authorization: "visitor-1" } }])
    assert.deepEqual(await load(() => undefined, context, { loader }).end(), { through: [], sent: [URL] });
});

test("a subclass that replaces the sending keeps its requests, and the console names the fix once", async (t) => {
  withGlobals(t, BROWSER);
  forgetSaid();
  const said = t.mock.method(console, "info", () => undefined);
  class Sender extends Hls.DefaultConfig.loader {
    openAndSendXhr(): void {
      FakeXhr.sent.push("own");
    }
  }
  for (const loader of [Sender, class extends Sender {}])
    for (let count = 0; count < 5; count++)
      assert.deepEqual(await load(() => undefined, {}, { loader }).end(), { through: [], sent: ["own"] });
  assert.equal(said.mock.callCount(), 1);
  assert.match(String(said.mock.calls[0]?.arguments[0]), /sends its own requests.*Extend Hls/);
});
