import assert from "node:assert/strict";
import { openAsBlob, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { MIB } from "#sdk/base/bytes.ts";
import { minute, second } from "#sdk/base/time.ts";
import type { MessageInfo } from "#sdk/room/api.ts";
import { Backlog } from "#sdk/room/backlog.ts";
import { type SimMember, SimRoom } from "#test/simulator/room/world.ts";
import { plant } from "#test/support/cli/run-cli.ts";

function listen({ room }: SimMember, topic: string) {
  const values: unknown[] = [];
  const abouts: MessageInfo[] = [];
  const off = room.topic(topic).on("message", (value, about) => {
    values.push(value);
    abouts.push(about);
  });
  return { values, abouts, off };
}

test("a topic's first listeners get what came before them, in order, also from a member that has left", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  const topic = one.room.topic("document");
  await world.settle(topic.send(1, { to: other.id }));
  await world.settle(topic.send(2).then(one.room.leave));
  await world.run(10 * minute);
  const listeners = [listen(other, "document"), listen(other, "document")];
  await world.run(1);
  const late = listen(other, "document");
  await world.run(1);
  assert.deepEqual(
    [...listeners, late].map(({ values }) => values),
    [[1, 2], [1, 2], []],
  );
});

test("between two listeners private messages wait and broadcasts do not; a call's signaling never waits", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  listen(other, "a").off();
  for (const name of ["a", "rivulet:call"]) {
    void one.room.topic(name).send("to all");
    for (const value of [1, 2]) await world.settle(one.room.topic(name).send(value, { to: other.id }));
  }
  const once: unknown[] = [];
  const off = other.room.topic("a").on("message", (value) => once.push(value) && off());
  await world.run(1);
  const [rest, call] = [listen(other, "a"), listen(other, "rivulet:call")];
  await world.run(1);
  assert.deepEqual([once, rest.values, call.values], [[1], [2], []]);
});

test("a full backlog drops broadcasts first and says so to their listener; a dropped private message is reported immediately", () => {
  const [reports, delivered]: [string[], string[]] = [[], []];
  const backlog = new Backlog(({ code, message }) => reports.push(`${code} ${/"\w+"/.exec(message)}`));
  const add = (topic: string, name: string, sizeBytes: number) =>
    backlog.add({ topic, sizeBytes, isPrivate: topic !== "cursors", deliver: () => delivered.push(name) });
  add("greeting", "hello", 5);
  for (let count = 0; count < 20_000; count++) add("cursors", `${count}`, 5);
  assert.deepEqual(reports, []);
  for (const topic of ["greeting", "cursors"]) backlog.drain(topic, () => true);
  assert.deepEqual(
    [delivered[0], delivered.at(-1), reports],
    ["hello", "19999", ['messages-lost "cursors"']],
  );
  assert.ok(delivered.length > 16_000 && delivered.length < 17_000);
  for (const name of ["a", "b", "c", "d"]) add("images", name, 16 * MIB);
  assert.deepEqual(reports.slice(1), ['messages-lost "images"']);
  backlog.drain("images", () => true);
  assert.deepEqual([delivered.slice(-3), reports.length], [["19999", "c", "d"], 2]);
});

test("Blobs keep their place among other messages, and metadata stays with its own message", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  const { values, abouts } = listen(other, "a");
  const progress: unknown[] = [];
  other.room.topic("a").on("progress", ({ doneBytes }, { metadata }) => progress.push([doneBytes, metadata]));
  const topic = one.room.topic("a");
  void topic.send(new Blob([new Uint8Array(70_000)], { type: "image/png" }), { metadata: 0 });
  void topic.send(Uint8Array.of(7));
  void topic.send(new File([], "../a\\b"));
  void topic.send(runInNewContext("new ArrayBuffer(1)"), { metadata: { name: "b" } });
  await world.until(() => values.length === 4);
  const [blob, bytes, file, buffer] = values as [Blob, Uint8Array, File, Uint8Array];
  assert.deepEqual(
    [blob.constructor, blob.size, blob.type, bytes, file.name, file.size, buffer],
    [Blob, 70_000, "image/png", Uint8Array.of(7), ".._a_b", 0, Uint8Array.of(0)],
  );
  assert.deepEqual(
    abouts.map(({ metadata }) => metadata),
    [0, undefined, undefined, { name: "b" }],
  );
  assert.deepEqual(progress.slice(0, 2), [
    [64_512, 0],
    [70_000, 0],
  ]);
});

test("a Blob that is too large or unreadable, and metadata that is no JSON, get one error each", async (context) => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  const chat = one.room.topic("chat");
  const path = join(plant(context, { a: "before" }), "a");
  const gone = await openAsBlob(path);
  writeFileSync(path, "changed since");
  await assert.rejects(chat.send(gone), { code: "file-unreadable" });
  await assert.rejects(chat.send(new Blob([new Uint8Array(16 * MIB + 1)])), { code: "message-too-large" });
  await assert.rejects(chat.send(1, { metadata: "x".repeat(33_000) }), { code: "message-too-large" });
  await assert.rejects(chat.send(1, { metadata: runInNewContext("new Map()") }), { code: "bad-option" });
  await world.settle(one.say("fine", other));
  assert.deepEqual(other.values, ["fine"]);
});

test("several recipients get a message once each, also when one of them has left; an empty list is nobody", async () => {
  const world = new SimRoom();
  const [one, a, b, c, gone] = await world.gather(5);
  await world.settle((gone as SimMember).room.leave());
  await world.run(1 * second);
  const chat = one.room.topic("chat");
  const done: number[] = [];
  await world.settle(chat.send("nobody", { to: [] }));
  await world.settle(
    chat.send("ab", { to: [a.id, b.id, a.id], onProgress: ({ doneBytes }) => done.push(doneBytes) }),
  );
  await assert.rejects(world.settle(chat.send("a", { to: new Set([`${gone?.id}`, a.id]) })), {
    code: "member-left",
    message: new RegExp(`${gone?.id}`),
  });
  assert.deepEqual([a.values, b.values, c.values, done], [["ab", "a"], ["ab"], [], [2, 4]]);
});

test("a late `join` listener is called before a late message listener that was added first", async () => {
  const world = new SimRoom();
  const [one, other] = await world.gather(2);
  await world.settle(one.room.topic("a").send("message", { to: other.id }));
  const { values } = listen(other, "a");
  other.room.on("join", () => values.push("join"));
  await world.run(1);
  assert.deepEqual(values, ["join", "message"]);
});
