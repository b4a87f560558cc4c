import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { OriginHeads, Validation } from "#sdk/site/service-worker/validation.ts";
import { CHROMIUM_87, playBrowser } from "../../../support/platform/played-browser.ts";
import { listedOf, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const SIZE = VIDEO_BYTES.length;
const URL_ON_CDN = "https://cdn.example/video.bin";
const listed = { ...(await listedOf(VIDEO_BYTES, "video/mp4")), url: URL_ON_CDN };

interface Cdn {
  readonly sizeBytes?: number;
  readonly status?: number;
  readonly type?: string;
  readonly headers?: Record<string, string>;
}

/** A CDN that hides Content-Range, and the names of the headers of each request to it. */
function stage(t: TestContext, { sizeBytes = SIZE, status = 206, type = "cors", headers = {} }: Cdn = {}) {
  Object.assign(globalThis, { location: { origin: "https://site.example" } });
  t.after(() => Reflect.deleteProperty(globalThis, "location"));
  const sent: string[][] = [];
  t.mock.method(globalThis, "fetch", async (_: string, init: RequestInit) => {
    const own = new Headers(init.headers);
    sent.push([...own.keys()]);
    if (type === "error") throw new TypeError("Failed to fetch");
    const [first = 0, last = 0] = own.get("range")?.match(/\d+/g)?.map(Number) ?? [];
    const length = Math.min(last + 1, sizeBytes) - first;
    const head = {
      status: length > 0 ? status : 416,
      headers: { "content-length": `${length}`, ...headers },
    };
    return Object.defineProperty(new Response(null, head), "type", { value: type });
  });
  const heads = new OriginHeads();
  return { sent, heads, validation: new Validation(new Request(URL_ON_CDN), listed, heads) };
}

for (const [isListed, sizeBytes] of [
  [true, SIZE],
  [false, SIZE + 1],
  [false, SIZE - 1],
] as const)
  test(`one probe without a preflight finds ${isListed ? "the listed" : "another"} file in one of ${sizeBytes} bytes`, async (t) => {
    const { validation, sent } = stage(t, { sizeBytes });
    // Another file is then requested as the page did.
    t.mock.method(validation, "fetchOwn", async () => new Response());
    const outcome = await validation.probe();
    assert.deepEqual([outcome instanceof Headers, sent], [isListed, [["range"]]]);
  });

test("an exposed ETag is not sent back", async (t) => {
  const { validation, heads, sent } = stage(t, { headers: { etag: '"a"', "cache-control": "no-cache" } });
  await validation.probe();
  assert.ok((await validation.revalidate(heads.get(listed) ?? assert.fail(), false)) instanceof Headers);
  assert.deepEqual(sent, [["range"], ["range"]]);
});

for (const [control, probes] of [
  ["max-age=600", 2],
  ["max-age=600, immutable", 1],
] as const)
  test(`without a visible Age, two visits send ${probes} probes for a file with ${control}`, async (t) => {
    const { validation, heads, sent } = stage(t, { headers: { "cache-control": control } });
    await validation.probe();
    await validation.revalidate(heads.get(listed) ?? assert.fail(), false);
    assert.equal(sent.length, probes);
  });

test("the store's file counts for a mirror, without what the page's own host has said of it", (t) => {
  const { heads } = stage(t);
  const said = { isListed: true, isCached: true, isConfirmed: true };
  heads.record({ ...listed, url: listed.listedUrl }, new Headers({ "cache-control": "max-age=600" }), said);
  const { isListed, isCached, isConfirmed, headers } = heads.get(listed) ?? assert.fail();
  assert.deepEqual([isListed, isCached, isConfirmed, headers], [true, false, false, []]);
});

test("where Range needs a preflight, a file is validated by HEAD", async (t) => {
  playBrowser(t, CHROMIUM_87);
  const { validation, sent } = stage(t);
  const answer = new Response(null, { headers: { "content-length": `${SIZE}` } });
  const methods: unknown[] = [];
  const fetch = t.mock.method(globalThis, "fetch", async (_: string, { method, headers }: RequestInit) => {
    methods.push(method);
    sent.push([...new Headers(headers).keys()]);
    return answer;
  });
  assert.ok((await validation.probe()) instanceof Headers);
  validation.early();
  await validation.fetch({ range: "bytes=5-" });
  fetch.mock.restore();
  assert.deepEqual([methods, sent.flat(), validation.ignoresRanges], [["HEAD", "HEAD", "GET"], [], true]);
});
