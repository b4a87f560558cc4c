import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { columnsOf, decodeErrors, encodeErrors, manifestOf } from "#sdk/client/engine-worker/messages.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import { bytesOf, liveManifestOf } from "#test/support/client/sample.ts";

const crossed = <Message extends object>(message: Message) =>
  decodeErrors(structuredClone(encodeErrors(message)));

test("an error keeps its class, code and status wherever a message has it", () => {
  const error = new RivuletError("origin-failed", "HTTP 404.", { cause: 404 });
  const found = [
    crossed({ error }).error,
    crossed({ failure: { error } }).failure.error,
    crossed({ effect: { error } }).effect.error,
    crossed({ effect: { event: { error } } }).effect.event.error,
  ];
  for (const one of found) {
    assert.ok(one instanceof RivuletError);
    assert.deepEqual([one.code, one.message, one.cause], ["origin-failed", "HTTP 404.", 404]);
  }
});

test("a cause that cannot be cloned crosses as text", () => {
  const cause = new TypeError("Failed to fetch", { cause: () => undefined });
  const error = new RivuletError("origin-failed", "No response.", { cause });
  assert.equal(crossed({ error }).error.cause, "TypeError: Failed to fetch");
});

test("the worker's geometry has the page's pieces and hashes", async () => {
  const files = { "a.ts": bytesOf(150_000), "empty.ts": bytesOf(0), "b.ts": bytesOf(70_000, 2) };
  const manifest = await liveManifestOf(files, { first: 40 });
  const crossing = structuredClone(columnsOf(manifest.resources));
  const [page, worker] = [new Geometry(manifest), new Geometry(manifestOf(crossing, true))];
  assert.deepEqual([worker.live, worker.first, worker.end], [true, 40, 45]);
  for (let piece = 40; piece < 45; piece++)
    assert.deepEqual([worker.locate(piece), worker.hash(piece)], [page.locate(piece), page.hash(piece)]);
});
