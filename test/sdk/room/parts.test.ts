import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as nextTask } from "node:timers/promises";
import { MIB } from "#sdk/base/bytes.ts";
import { Outbox } from "#sdk/room/parts.ts";

test("at most 64 MiB wait to be sent, and messages that have ended make room again", async () => {
  const outbox = new Outbox({ pace: async () => undefined, send: async () => undefined });
  for (const round of ["first", "second"]) {
    const reading = Promise.withResolvers<never>();
    const send = (mib: number) =>
      outbox
        .send({ sizeBytes: mib * MIB, read: () => reading.promise } as never, { to: undefined })
        .catch(({ code }) => code);
    const sent = [16, 16, 16, 15, 1].map(send);
    await nextTask();
    reading.reject({ code: "queued" });
    assert.deepEqual(await Promise.all(sent), [...Array(4).fill("queued"), "send-queue-full"], round);
  }
});
