import "../../../support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { planResponse } from "#sdk/client/response.ts";
import type { FetchListed } from "#sdk/page/tabs/remote-fetch.ts";
import { downloadSupport } from "#sdk/site/download-support.ts";
import { downloadHeaders, isSavedByBrowsers } from "#sdk/site/service-worker/download-headers.ts";
import { Downloads } from "#sdk/site/service-worker/downloads.ts";
import type { ListedFile } from "#sdk/site/service-worker/listed-files.ts";
import type { DownloadLink, DownloadReport } from "#sdk/site/service-worker/messages.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { PIECE_BYTES } from "../../../support/client/sample.ts";
import { fakeNetwork } from "../../../support/site/fake-network.ts";
import { listedOf, MANIFEST, openWorker, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

const listed = await listedOf(VIDEO_BYTES, "application/zip");
const CHROMIUM = { needsFrame: true, isBrief: false };
const FIREFOX = { needsFrame: false, isBrief: true };
const NEVER = new Promise<never>(() => undefined);

/** An engine whose peers have the file. Its bodies wait after `waitsAt` bytes. */
function engine(waitsAt?: number): FetchListed {
  return async (_url, init) => {
    const { range, ...head } = planResponse(listed, new Headers(init.headers).get("range")) ?? assert.fail();
    const body = new ReadableStream<Uint8Array>({
      start(controller) {
        controller.enqueue(VIDEO_BYTES.slice(range.start, waitsAt ?? range.end));
        if (!waitsAt) controller.close();
      },
    });
    return new Response(body, head);
  };
}

function stage(t: TestContext, support = CHROMIUM, as: Partial<ListedFile> = {}) {
  const worker = openWorker(t);
  const network = fakeNetwork(t, VIDEO_BYTES);
  network.headers = { "content-type": "application/zip" };
  /** The Service Worker's timers of a second or more, which a test runs itself. */
  const timers = new Map<object, { run: () => void; ms: number }>();
  const { setTimeout, clearTimeout } = globalThis;
  t.mock.method(globalThis, "setTimeout", (run: () => void, ms = 0) => {
    if (ms < 1000) return setTimeout(run, ms);
    const id = {};
    timers.set(id, { run, ms });
    return id;
  });
  t.mock.method(globalThis, "clearTimeout", (id: NodeJS.Timeout) => timers.delete(id) || clearTimeout(id));
  const timerOf = (ms: number) => [...timers].reverse().find(([, timer]) => timer.ms === ms);
  const downloads = new Downloads({
    ...{ support, leaders: worker.leaders, heads: new OriginHeads(), locks: undefined },
    loads: { meter: () => () => undefined },
    keepAlive: { begin: () => () => undefined },
    find: async (url) => (url === VIDEO ? { ...listed, ...as } : undefined),
  });
  const navigate = (url: string) => {
    const request = Object.defineProperty(new Request(url), "mode", { value: "navigate" });
    return downloads.respond({ request, waitUntil: () => undefined });
  };
  const announce = (given: Partial<DownloadLink> = {}) => {
    const reports: DownloadReport[] = [];
    const port = { postMessage: (report: DownloadReport) => reports.push(report), close: () => undefined };
    const link = { url: VIDEO, name: "", isOptedIn: false, storeBytes: 1e9, ...given };
    downloads.expect({ referrerPolicy: "", ...link }, "page", port as unknown as MessagePort);
    const [expected] = reports;
    assert.equal(expected?.state, "expected");
    return { url: expected.url, state: () => reports.at(-1)?.state };
  };
  const click = async (given?: Partial<DownloadLink>) => {
    const { url, state } = announce(given);
    return { response: (await navigate(url)) ?? assert.fail(), state };
  };
  return { ...worker, network, downloads, timerOf, navigate, announce, click };
}

const bytesOf = async (response: Response) => new Uint8Array(await response.arrayBuffer());

test("a download comes from peers, as an attachment with the origin's length and validator", async (t) => {
  const { lead, click, network } = stage(t);
  network.headers = { ...network.headers, "x-frame-options": "DENY" };
  lead("page", engine());
  const { response, state } = await click();
  assert.equal(state(), "started");
  assert.deepEqual(Object.fromEntries(response.headers), {
    "accept-ranges": "bytes",
    "content-disposition": "attachment",
    "content-length": String(VIDEO_BYTES.length),
    "content-type": "application/zip",
    etag: '"of the origin"',
  });
  assert.deepEqual(await bytesOf(response), VIDEO_BYTES);
  assert.equal(state(), "done");
  assert.deepEqual(
    network.requests.map(({ range }) => range),
    ["bytes=0-0"],
  );
});

test("a download continues from the origin when the leader tab is left", async (t) => {
  const { lead, leaders, click, network } = stage(t);
  lead("page", engine(PIECE_BYTES));
  const saved = bytesOf((await click()).response);
  await new Promise((resolve) => setTimeout(resolve, 20));
  leaders.leave(MANIFEST, "page");
  assert.deepEqual(await saved, VIDEO_BYTES);
  assert.equal(network.requests.at(-1)?.range, `bytes=${PIECE_BYTES}-${VIDEO_BYTES.length - 1}`);
});

for (const breaksAt of [100, PIECE_BYTES, PIECE_BYTES + 100])
  test(`a download whose connection breaks at byte ${breaksAt} resumes when the origin is back`, async (t) => {
    const { lead, click, network, timerOf } = stage(t);
    lead("page", undefined, { hasPeers: false });
    network.breaksAt = breaksAt;
    const { response, state } = await click();
    network.answer = async () => new Response(null, { status: 503 });
    const saved = bytesOf(response);
    await waitFor(() => network.requests.length === 2);
    Object.assign(network, { answer: undefined, breaksAt: Number.POSITIVE_INFINITY });
    (await waitFor(() => timerOf(1000)))?.[1].run();
    assert.deepEqual(await saved, VIDEO_BYTES);
    assert.equal(state(), "done");
  });

test("a download fails rather than continue with another version of its file", async (t) => {
  const { lead, click, network } = stage(t);
  lead("page", undefined, { hasPeers: false });
  network.breaksAt = PIECE_BYTES + 100;
  const { response, state } = await click();
  Object.assign(network, { bytes: VIDEO_BYTES.map((byte) => ~byte), breaksAt: Number.POSITIVE_INFINITY });
  await assert.rejects(bytesOf(response));
  assert.equal(state(), "stopped");
});

test("cancelling a download cancels its request to the origin", async (t) => {
  const { lead, click, network } = stage(t);
  lead("page", undefined, { hasPeers: false });
  const { response, state } = await click();
  await response.body?.cancel();
  await waitFor(() => network.requests[0]?.cancelled);
  assert.equal(state(), "stopped");
});

test("a file that nobody has is streamed only if the store has room to seed it", async (t) => {
  const { lead, click, network } = stage(t);
  const page = lead("page", undefined, { hasPeers: false });
  assert.equal((await click({ storeBytes: VIDEO_BYTES.length - 1 })).state(), "declined");
  assert.equal(network.requests.length, 0);
  await bytesOf((await click({ storeBytes: VIDEO_BYTES.length })).response);
  await page.flush();
  assert.equal(page.received.filter(({ type }) => type === "adopt").length, 4);
});

const NEWER = { "content-type": "application/zip", "last-modified": new Date(2000).toUTCString() };
const changedAt = (index: number) => VIDEO_BYTES.map((byte, at) => (at === index ? ~byte : byte));
for (const [change, bytes] of Object.entries({
  "another length": VIDEO_BYTES.subarray(1),
  "another first byte": changedAt(0),
  "another byte in the middle": changedAt(100_000),
  "another last byte": changedAt(VIDEO_BYTES.length - 1),
}))
  test(`a file that has ${change} at the origin is left to the browser, though peers have the listed one`, async (t) => {
    const { lead, click, network } = stage(t, CHROMIUM, { publishedAt: 1000 });
    Object.assign(network, { bytes, headers: NEWER });
    lead("page", engine());
    const { response, state } = await click({ isOptedIn: true });
    assert.deepEqual([response.status, state()], [204, "declined"]);
  });

test("a file with a hashed name that was uploaded after its manifest comes from peers", async (t) => {
  const { lead, click, network } = stage(t, CHROMIUM, {
    publishedAt: 1000,
    listedUrl: "https://site.example/a-3fa9c01b.zip",
  });
  network.headers = NEWER;
  lead("page", engine());
  assert.deepEqual(await bytesOf((await click()).response), VIDEO_BYTES);
});

test("a link without `download` is left to the browser if that would display the file", async (t) => {
  const { lead, click, network } = stage(t);
  lead("page", engine());
  network.headers = { "content-type": "application/pdf" };
  assert.equal((await click({ name: undefined })).state(), "declined");
  assert.ok(isSavedByBrowsers(new Headers({ "content-type": "application/x-gzip" })));
  assert.ok(isSavedByBrowsers(new Headers({ "content-disposition": "Attachment; filename=a.pdf" })));
});

test("only the request that a page announced is a download, once and for a short time", async (t) => {
  const { navigate, announce, timerOf } = stage(t);
  const first = announce({ url: "https://site.example/unlisted.zip" });
  assert.equal(navigate("https://site.example/unlisted.zip"), undefined);
  assert.equal((await navigate(first.url))?.status, 204);
  assert.equal(navigate(first.url), undefined);
  const second = announce();
  timerOf(5000)?.[1].run();
  assert.deepEqual([navigate(second.url), second.state()], [undefined, "declined"]);
});

for (const [what, hasPeers, requests] of [
  ["when the origin is too slow", true, 2],
  ["for a file that nobody has", false, 0],
] as const)
  test(`Firefox sends its own request ${what}`, async (t) => {
    const { lead, click, network } = stage(t, FIREFOX);
    lead("page", engine(), { hasPeers });
    Object.assign(network, { waitsAt: 0, resume: NEVER });
    const { response, state } = await click();
    assert.deepEqual([response.status, response.headers.get("location"), state()], [307, VIDEO, "declined"]);
    assert.equal(network.requests.length, requests);
    await waitFor(() => network.requests.every(({ cancelled }) => cancelled));
  });

for (const [sizeBytes, isTried] of [
  [64 * MIB, true],
  [64 * MIB + 1, false],
] as const)
  test(`Firefox ${isTried ? "tries" : "does not try"} peers for a file of ${sizeBytes} bytes`, async (t) => {
    const { lead, click, network } = stage(t, FIREFOX, { sizeBytes });
    lead("page", engine());
    await click();
    assert.equal(network.requests.length > 0, isTried);
  });

test("in Firefox a download fails before the Service Worker is terminated, unless a page keeps that alive", async (t) => {
  const { lead, click, downloads, timerOf } = stage(t, FIREFOX);
  lead("page", engine(PIECE_BYTES));
  const { response } = await click();
  const [first] = timerOf(55_000) ?? assert.fail();
  downloads.keptAlive();
  const [second, { run }] = timerOf(55_000) ?? assert.fail();
  assert.notEqual(second, first);
  const saved = bytesOf(response);
  run();
  await assert.rejects(saved);
});

test("the origin's file name goes before the link's, which may have any character", () => {
  const disposition = (name: string, origin?: string) =>
    downloadHeaders(new Headers(origin ? { "content-disposition": origin } : {}), name).get(
      "content-disposition",
    );
  assert.equal(disposition("a", 'inline; filename="b; c.zip"'), 'attachment; filename="b; c.zip"');
  assert.equal(disposition("", "attachment;FILENAME*=UTF-8''b"), "attachment; FILENAME*=UTF-8''b");
  for (const name of ['Größe "1" (it\'s); 100%.zip', "地图\r\n.zip"]) {
    const [, encoded = ""] =
      /^attachment; filename\*=UTF-8''([%\w]+)$/.exec(disposition(name, "inline") ?? "") ?? [];
    assert.equal(decodeURIComponent(encoded), name);
  }
  assert.equal(disposition("\ud800"), "attachment; filename*=UTF-8''%ef%bf%bd");
});

test("downloads are streamed in desktop Chromium and Firefox only", () => {
  const of = (userAgent: string) => downloadSupport({ userAgent });
  assert.deepEqual(of("(Windows NT 10.0) Chrome/140.0.0.0 Safari/537.36 Edg/140.0.0.0"), CHROMIUM);
  assert.deepEqual(of("(X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"), FIREFOX);
  assert.equal(of("(Linux; Android 10; K) Chrome/140.0.0.0 Safari/537.36"), undefined);
  assert.equal(of("(Macintosh) Version/18.0 Safari/605.1.15"), undefined);
  assert.equal(of("(iPhone) CriOS/140.0.0.0 Mobile/15E148 Safari/604.1"), undefined);
});
