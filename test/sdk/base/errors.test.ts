import assert from "node:assert/strict";
import { test } from "node:test";
import { fromPlain, RivuletError, toPlain } from "#sdk/base/errors.ts";

test("an error has its code, its message and its cause", () => {
  const cause = new TypeError("foreign");
  const error = new RivuletError("origin-failed", "The origin failed.", { cause });
  assert.ok(error instanceof Error);
  assert.equal(error.name, "RivuletError");
  assert.equal(error.code, "origin-failed");
  assert.equal(error.cause, cause);
  assert.ok(!("cause" in new RivuletError("aborted", "Stopped.")));
});

test("a plain error survives structured cloning with its class, code and message", () => {
  const cloned = (options?: ErrorOptions) =>
    fromPlain(structuredClone(toPlain(new RivuletError("origin-failed", "It failed.", options))));
  const error = cloned();
  assert.ok(error instanceof RivuletError);
  assert.deepEqual([error.code, error.message, "cause" in error], ["origin-failed", "It failed.", false]);
  assert.equal(cloned({ cause: new Response() }).cause, undefined);
  assert.equal(cloned({ cause: 0 }).cause, 0);
  assert.equal(cloned({ cause: new TypeError("foreign", { cause: () => 1 }) }).cause, "TypeError: foreign");
});
