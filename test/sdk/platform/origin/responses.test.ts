import assert from "node:assert/strict";
import { test } from "node:test";
import { contentEncoding, parseContentRange, parseRetryAfter } from "#sdk/platform/origin/responses.ts";

const contentRange = (header: string) => parseContentRange(new Headers({ "Content-Range": header }));

test("Content-Range gives the first byte, the end and, if it is known, the total", () => {
  assert.deepEqual(contentRange("bytes 0-99/1000"), { start: 0, end: 100, totalBytes: 1000 });
  assert.deepEqual(contentRange("Bytes 5-5/*"), { start: 5, end: 6, totalBytes: undefined });
});

test("a malformed Content-Range is ignored", () => {
  assert.equal(parseContentRange(new Headers()), undefined);
  for (const header of ["", "bytes 0-99", "items 0-9/10", "bytes -5-9/10", "bytes 0-*/10"]) {
    assert.equal(contentRange(header), undefined);
  }
});

test("the Content-Range of a 416 gives the total", () => {
  const range = contentRange("bytes */1000");
  assert.deepEqual(range, { start: Number.NaN, end: Number.NaN, totalBytes: 1000 });
});

test("Retry-After is a number of seconds or a date, and a past date means now", () => {
  const now = Date.parse("2026-01-01T00:00:00Z");
  assert.equal(parseRetryAfter("120", now), 120_000);
  assert.equal(parseRetryAfter("Thu, 01 Jan 2026 00:00:10 GMT", now), 10_000);
  assert.equal(parseRetryAfter("Wed, 31 Dec 2025 23:59:00 GMT", now), 0);
  for (const header of [null, "", "soon", "-"]) assert.equal(parseRetryAfter(header, now), undefined);
});

test("identity is no Content-Encoding", () => {
  assert.equal(contentEncoding(new Headers({ "Content-Encoding": "BR" })), "br");
  assert.equal(contentEncoding(new Headers({ "Content-Encoding": "identity" })), undefined);
  assert.equal(contentEncoding(new Headers()), undefined);
});
