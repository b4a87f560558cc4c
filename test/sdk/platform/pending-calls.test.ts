import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { PendingCalls } from "#sdk/platform/pending-calls.ts";

const CLOSED = new RivuletError("aborted", "Closed.");

function started(calls: PendingCalls): { id: number; result: Promise<unknown> } {
  let id = 0;
  const result = calls.start((given) => {
    id = given;
  });
  return { id, result };
}

test("responses find their calls in any order, and only the first one counts", async () => {
  const calls = new PendingCalls();
  const [first, second] = [started(calls), started(calls)];
  calls.reject(second.id, CLOSED);
  calls.resolve(second.id + 1, "unknown id");
  calls.resolve(first.id, "first");
  calls.resolve(first.id, "duplicate");
  await assert.rejects(second.result, CLOSED);
  assert.equal(await first.result, "first");
});

test("rejectAll fails the pending calls, and no later one", async () => {
  const calls = new PendingCalls();
  const pending = [started(calls), started(calls)];
  calls.rejectAll(CLOSED);
  const later = started(calls);
  calls.resolve(later.id, "later");
  await Promise.all(pending.map(({ result }) => assert.rejects(result, CLOSED)));
  assert.equal(await later.result, "later");
});

test("a call whose request cannot be sent fails with that error", async () => {
  const result = new PendingCalls().start(() => {
    throw CLOSED;
  });
  await assert.rejects(result, CLOSED);
});
