import assert from "node:assert/strict";
import { test } from "node:test";
import { OriginHeads, Validation } from "#sdk/site/service-worker/validation.ts";
import { listedOf, VIDEO_BYTES } from "../../../support/site/worker-stage.ts";

const LISTED = { ...(await listedOf(VIDEO_BYTES)), publishedAt: Date.parse("2026-05-04T08:00:00Z") };
const heads = new OriginHeads();
heads.record(LISTED, new Headers({ etag: '"known"' }), {
  isListed: true,
  isCached: false,
  isConfirmed: true,
});
const BYTES = String(VIDEO_BYTES.length);

const answer = (headers: Record<string, string>, status = 200, more: Partial<Response> = {}) =>
  ({ status, headers: new Headers(headers), redirected: false, type: "basic", ...more }) as Response;

for (const [what, given, expected] of [
  [
    "a picture of the listed length",
    answer({ "content-length": BYTES, "content-type": "image/png" }),
    "listed",
  ],
  [
    "a drawing, which is text",
    answer({ "content-length": BYTES, "content-type": "image/svg+xml" }),
    "same-length",
  ],
  ["a private file", answer({ "content-length": BYTES, "cache-control": "private, immutable" }), "other"],
  ["a text that never changes", answer({ "content-length": BYTES, "cache-control": "immutable" }), "listed"],
  [
    "a text as old as the manifest",
    answer({ "content-length": BYTES, "last-modified": "Mon, 04 May 2026 08:00:00 GMT" }),
    "listed",
  ],
  [
    "a younger text",
    answer({ "content-length": BYTES, "last-modified": "Mon, 04 May 2026 08:00:01 GMT" }),
    "same-length",
  ],
  ["a text whose tag is known", answer({ "content-length": BYTES, etag: '"known"' }), "listed"],
  [
    "one byte of it",
    answer({ "content-range": `bytes 0-0/${BYTES}`, "content-type": "video/mp4" }, 206),
    "listed",
  ],
  ["another length", answer({ "content-length": "5", "content-type": "image/png" }), "other"],
  ["a packed answer", answer({ "content-length": "5", "content-encoding": "gzip" }), "unknown"],
  ["an answer in chunks", answer({ "content-type": "image/png" }), "unknown"],
  ["one chosen by the language", answer({ "content-length": BYTES, vary: "Accept-Language" }), "other"],
  [
    "one that may come packed",
    answer({ "content-length": BYTES, etag: '"known"', vary: "Accept-Encoding, Origin" }),
    "listed",
  ],
  ["an error page", answer({ "content-length": BYTES, etag: '"known"' }, 404), "other"],
  ["a redirect", answer({ "content-length": BYTES, etag: '"known"' }, 200, { redirected: true }), "other"],
  ["another host's answer", answer({}, 0, { type: "opaque" }), "other"],
] as const)
  test(`${what} is shown to be ${expected}`, () => {
    assert.equal(
      new Validation(
        new Request(LISTED.url),
        { ...LISTED, mediaType: given.headers.get("content-type") ?? undefined },
        heads,
      ).compare(given),
      expected,
    );
  });
