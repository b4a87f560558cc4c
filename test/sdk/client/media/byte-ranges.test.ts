import assert from "node:assert/strict";
import { test } from "node:test";
import { rangeOf, segmentUrl, withByteRanges } from "#sdk/client/media/byte-ranges.ts";

const FILE = "https://cdn.example/a.mp4";

async function through(url: string, range: string | undefined, status = 206) {
  let sent: unknown[] = [];
  const fetch = withByteRanges(async (input, init) => {
    sent = [input, new Headers(init?.headers).get("range")];
    return new Response("x", { status, headers: { "content-range": "bytes 0-0/9999" } });
  });
  const response = await fetch(url, { headers: range ? { range } : {} });
  return [...sent, response.status, response.headers.get("content-range")];
}

test("a segment that is a byte range is requested as that range, and looks like a file", async () => {
  const range = { start: 100, end: 150 };
  assert.deepEqual(await through(segmentUrl(FILE, range), undefined), [FILE, "bytes=100-149", 200, null]);
  assert.deepEqual(await through(`${segmentUrl(`${FILE}?t=1`, range)}#rivulet`, "bytes=10-"), [
    `${FILE}?t=1#rivulet`,
    "bytes=110-149",
    206,
    "bytes 10-49/50",
  ]);
});

test("a whole file from an origin without ranges is not taken for the segment", async () => {
  assert.equal((await through(segmentUrl(FILE, { start: 1, end: 2 }), undefined, 200))[2], 416);
});

test("only a range with both ends names a segment", () => {
  assert.deepEqual(rangeOf("bytes=0-9"), { start: 0, end: 10 });
  for (const header of [null, "bytes=5-", "bytes=-5", "bytes=9-0", "bytes=0-1,4-5"])
    assert.equal(rangeOf(header), undefined);
});
