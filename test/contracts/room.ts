import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import type { RivuletError } from "#sdk/base/errors.ts";
import type { Room } from "#sdk/room/api.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** What a step has at hand, wherever it runs: its room, the other end's id, and a list that is new in each test. */
export interface RoomScope {
  readonly room: Room;
  readonly other: string;
  readonly seen: unknown[];
}

/** Runs a step at one member. The step may be sent to a page, so it uses nothing from around it. */
export type RoomEnd = <Result>(step: (scope: RoomScope) => Result) => Promise<Awaited<Result>>;

export interface RoomPair {
  /** They have seen each other join, with the states `{ name: "one" }` and `{ name: "two" }`. */
  readonly ends: readonly [RoomEnd, RoomEnd];
  readonly direct: boolean;
  close(): Promise<void>;
}

const LARGE_SHA256 = createHash("sha256")
  .update(new Uint8Array(1_000_000).map((_, at) => at % 251))
  .digest("base64");

/** What two members can rely on, whatever lies between them. */
export function roomContract(name: string, openPair: () => Promise<RoomPair>): void {
  test(`a room ${name}`, { timeout: 600_000 }, async (context) => {
    const { ends, direct, close } = await openPair();
    context.after(close);
    const [one, two] = ends;
    const it = (title: string, body: () => Promise<void>) =>
      context.test(title, async () => {
        for (const end of ends) await end(({ seen }) => void seen.splice(0));
        await body();
      });
    const seenBy = (end: RoomEnd, count: number) =>
      waitFor(() => end(({ seen }) => seen), { until: ({ length }) => length >= count });

    await it("tells a late listener who is here, with key and state", async () => {
      await one(({ room, other, seen }) => {
        room.on("join", ({ id, key, state, direct }) => id === other && seen.push({ key, state, direct }));
      });
      const key = await two(({ room }) => room.self.key);
      assert.match(key, /^[0-9a-f]{32}$/);
      assert.deepEqual(await seenBy(one, 1), [{ key, state: { name: "two" }, direct }]);
    });

    await it("merges states, and sends only the first and the last of many", async () => {
      await two(({ room, seen }) => void room.on("state", ({ state }) => state.cursor && seen.push(state)));
      await one(({ room }) => {
        for (let cursor = 1; cursor <= 100; cursor++) room.setState({ cursor });
      });
      await waitFor(() => two(({ room, other }) => room.members.get(other)?.state.cursor === 100));
      const states = await seenBy(two, 1);
      assert.ok(states.length <= 2);
      assert.deepEqual(states.at(-1), { name: "one", cursor: 100 });
    });

    await it("delivers JSON once and in order, to all and to one, on its topic only", async () => {
      await two(({ room, other, seen }) => {
        room
          .topic("jsön")
          .on("message", (value, about) => seen.push([value, about.from === other, about.private]));
      });
      const values = await one(async ({ room, other }) => {
        const values = [null, "", false, "<b>🙂\u0000", { a: [1.5] }, ...Array(100).keys()];
        await room.topic("another").send("not this");
        await Promise.all(
          [undefined, other].flatMap((to) => values.map((value) => room.topic("jsön").send(value, { to }))),
        );
        return values;
      });
      const seen = (await seenBy(two, 210)) as unknown[][];
      for (const isPrivate of [false, true])
        assert.deepEqual(
          seen.filter((one) => one[2] === isPrivate),
          values.map((value) => [value, true, isPrivate]),
        );
    });

    await it("delivers bytes of any length, with progress at both ends", async () => {
      await one(({ room, seen }) => {
        const topic = room.topic<Uint8Array<ArrayBuffer>>("bytes");
        const steps: number[] = [];
        topic.on("progress", ({ doneBytes }) => steps.push(doneBytes));
        topic.on("message", async (bytes) => {
          const own = steps.splice(0);
          const hash = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
          seen.push(bytes.length === 0 ? "empty" : [btoa(String.fromCharCode(...hash)), own]);
        });
      });
      const steps = Array.from({ length: 16 }, (_, part) => Math.min((part + 1) * 63 * 1024, 1_000_000));
      await two(({ room }) => room.topic("bytes").send(new ArrayBuffer(0)));
      await seenBy(one, 1);
      await two(({ room, seen }) => {
        const bytes = new Uint8Array(1_000_000).map((_, at) => at % 251);
        const sent = room.topic("bytes").send(bytes, { onProgress: ({ doneBytes }) => seen.push(doneBytes) });
        bytes.fill(0);
        return sent;
      });
      await seenBy(one, 2);
      await two(({ room, other, seen }) => {
        const bytes = new Uint8Array(1_000_251).map((_, at) => at % 251).subarray(251);
        return room
          .topic("bytes")
          .send(bytes, { to: other, onProgress: ({ doneBytes }) => seen.push(doneBytes) });
      });
      assert.deepEqual(await seenBy(one, 3), ["empty", [LARGE_SHA256, steps], [LARGE_SHA256, steps]]);
      assert.deepEqual(await seenBy(two, 32), [...steps, ...steps]);
    });

    await it("delivers a File to a listener that comes later, with name, type, date and metadata", async () => {
      await one(({ room, other }) => {
        const file = new File(["x".repeat(100_000)], "ä.txt", { type: "text/plain", lastModified: 7 });
        return room.topic("files").send(file, { to: [other], metadata: { page: 2 } });
      });
      await two(({ room, seen }) => {
        room.topic<File>("files").on("message", async (file, { metadata }) => {
          seen.push([file.name, file.type, file.lastModified, (await file.text()).length, metadata]);
        });
      });
      assert.deepEqual(await seenBy(two, 1), [["ä.txt", "text/plain", 7, 100_000, { page: 2 }]]);
    });

    await it("delivers nothing of an aborted message, and the next one", async () => {
      await two(
        ({ room, seen }) => void room.topic<string>("abort").on("message", ({ length }) => seen.push(length)),
      );
      await one(async ({ room, other, seen }) => {
        for (const to of [undefined, other]) {
          const stop = new AbortController();
          await room
            .topic("abort")
            .send(new Uint8Array(8_000_000), { to, signal: stop.signal, onProgress: () => stop.abort() })
            .catch(({ code }: RivuletError) => seen.push(code));
          await room.topic("abort").send("next", { to });
        }
      });
      assert.deepEqual(await seenBy(one, 2), ["aborted", "aborted"]);
      assert.deepEqual(await seenBy(two, 2), [4, 4]);
    });

    await it("answers requests, or says why not", async () => {
      await two(({ room, other }) => {
        room.answer<{ a: number; b: number }>("area", async ({ a, b }, { from }) => from === other && a * b);
        room.answer<Uint8Array>("reverse", (bytes) => bytes.reverse());
        room.answer("nothing", () => {});
        room.answer("broken", () => Promise.reject(new Error("out of paper")));
        room.answer("never", () => new Promise(() => {}));
      });
      const results = await one(({ room, other }) =>
        Promise.all(
          [
            room.ask(other, "area", { a: 2, b: 3 }),
            room.ask(other, "area", { a: 4, b: 5 }),
            room.ask<Uint8Array>(other, "reverse", Uint8Array.of(1, 2)).then((bytes) => [...bytes]),
            room.ask(other, "nothing").then((answer) => typeof answer),
            room.ask(other, "broken").catch(({ code, message }) => `${code}: ${message}`),
            room.ask(other, "unknown"),
            room.ask(other, "never", 1, { timeoutMs: 50 }),
            room.ask(other, "never", 1, { signal: AbortSignal.timeout(20) }),
            room.ask(other, "area", new Uint8Array(16 * 1024 * 1024 + 1)),
          ].map((asked) => asked.catch(({ code }: RivuletError) => code)),
        ),
      );
      const broken = 'request-failed: "broken" failed at the other member: out of paper';
      assert.deepEqual(results, [
        6,
        20,
        [2, 1],
        "undefined",
        broken,
        "request-failed",
        "request-timeout",
        "aborted",
        "message-too-large",
      ]);
    });

    await it("delivers the last words of a member that leaves, and fails what it was asked", async () => {
      await one(async ({ room, other, seen }) => {
        room.topic("last").on("message", (value) => seen.push(value));
        room.on("leave", ({ id }) => seen.push(id === other && !room.members.has(id) && "left"));
        room.ask(other, "never", 1, { timeoutMs: 600_000 }).catch(({ code }) => seen.push(code));
        await room.ask(other, "nothing");
      });
      await two(({ room }) => Promise.all([room.topic("last").send("bye"), room.leave()]));
      assert.deepEqual(await seenBy(one, 3), ["bye", "left", "member-left"]);
      const sendLate = ({ room, other }: RoomScope) =>
        room
          .topic("last")
          .send(1, { to: other })
          .catch(({ code }) => code);
      assert.deepEqual([await one(sendLate), await two(sendLate)], ["member-left", "destroyed"]);
    });
  });
}
