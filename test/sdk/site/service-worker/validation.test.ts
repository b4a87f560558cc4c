import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { OriginHeads, Validation } from "#sdk/site/service-worker/validation.ts";
import { listedOf, VIDEO, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const listed = await listedOf(VIDEO_BYTES, "video/mp4");
const PART = {
  "content-range": `bytes 0-0/${VIDEO_BYTES.length}`,
  "content-type": "video/mp4",
  etag: '"1"',
};

/** `answers`: the network's responses, one after the other; undefined for an error. */
function stage(t: TestContext, answers: readonly (Response | undefined)[], init?: RequestInit) {
  const left = [...answers];
  const asked: (string | null)[] = [];
  t.mock.method(globalThis, "fetch", async (input: string | Request, init: RequestInit = {}) => {
    const headers = input instanceof Request ? input.headers : new Headers(init.headers);
    asked.push(headers.get("range") ?? headers.get("if-none-match"));
    const answer = left.shift();
    if (!answer) throw new TypeError("It failed.");
    return answer;
  });
  const heads = new OriginHeads();
  return { heads, asked, validation: new Validation(new Request(VIDEO, init), listed, heads) };
}

const movedTo = (url: string, response: Response) =>
  Object.defineProperties(response, { redirected: { value: true }, url: { value: url } });

test("a file that was moved and is the same still is the network's: what it names lies elsewhere", async (t) => {
  const moved = movedTo("https://site.example/new/film.mp4", new Response("moved"));
  const { heads, asked, validation } = stage(t, [
    Object.defineProperty(new Response(), "type", { value: "opaqueredirect" }),
    moved,
  ]);
  heads.record(listed, new Headers({ etag: '"1"' }), { isListed: true, isCached: false, isConfirmed: true });
  assert.equal(await validation.revalidate(heads.get(listed) ?? assert.fail(), false), moved);
  assert.deepEqual(asked, ['"1"', null]);
});

test("a fresh file is revalidated if the request has the cache mode no-cache", async (t) => {
  const { heads, asked, validation } = stage(t, [new Response(null, { status: 304 })], { cache: "no-cache" });
  const headers = new Headers({ etag: '"1"', "cache-control": "max-age=600" });
  heads.record(listed, headers, { isListed: true, isCached: false, isConfirmed: true });
  assert.ok((await validation.revalidate(heads.get(listed) ?? assert.fail(), false)) instanceof Headers);
  assert.deepEqual(asked, ['"1"']);
});

test("what lies packed on the server is the network's, which unpacks it", async (t) => {
  const headers = { ...PART, "content-encoding": "gzip" };
  const unpacked = new Response("unpacked", { headers });
  const { heads, asked, validation } = stage(t, [new Response("x", { status: 206, headers }), unpacked]);
  assert.equal(await validation.probe(), unpacked);
  assert.deepEqual(asked, ["bytes=0-0", null]);
  assert.equal(heads.get(listed)?.isListed, false);
});

test("so it is where one byte of it cannot be unpacked, which is an error", async (t) => {
  const unpacked = new Response("unpacked", { headers: { "content-encoding": "gzip" } });
  const { validation } = stage(t, [undefined, unpacked]);
  assert.equal(await validation.probe(), unpacked);
});

test("an earlier release's word that such a file is the listed one does not count", async (t) => {
  const headers = new Headers({ "cache-control": "max-age=60", "content-encoding": "gzip" });
  const { heads, asked, validation } = stage(t, [new Response("x", { status: 206, headers: PART })]);
  heads.record(listed, headers, { isListed: true, isCached: false });
  assert.ok((await validation.revalidate(heads.get(listed) ?? assert.fail(), false)) instanceof Headers);
  assert.deepEqual(asked, ["bytes=0-0"]);
});

test("an error is requested once, whatever part of it the page asked for", async (t) => {
  for (const status of [403, 404, 410, 429, 503]) {
    const gone = new Response("gone", { status });
    const { asked, validation } = stage(t, [gone]);
    assert.equal(await validation.probe(), gone);
    assert.deepEqual(asked, ["bytes=0-0"]);
  }
});
