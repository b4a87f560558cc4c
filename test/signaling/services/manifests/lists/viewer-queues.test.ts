import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { ViewerQueues } from "#signaling/services/manifests/lists/viewer-queues.ts";

test("a viewer has two lookups running at most, and of further ones only the latest follows, each time", async () => {
  const queues = new ViewerQueues();
  for (const round of ["first", "second"]) {
    const origin = Promise.withResolvers<void>();
    const started: string[] = [];
    const lookups = ["ann 1", "ann 2", "ann 3", "ann 4", "bob 1"].map((name) =>
      queues.run(name.slice(0, 3), () => {
        started.push(name);
        return origin.promise;
      }),
    );
    await nextTask();
    assert.deepEqual(started.splice(0), ["ann 1", "ann 2", "bob 1"], round);
    origin.resolve();
    await Promise.all(lookups);
    assert.deepEqual(started, ["ann 4"], round);
  }
});
