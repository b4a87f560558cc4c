import assert from "node:assert/strict";
import { test } from "node:test";
import { Emitter } from "#sdk/base/emitter.ts";
import { minute, second } from "#sdk/base/time.ts";
import type { LibraryEntry } from "#sdk/room/api.ts";
import { RoomLibrary } from "#sdk/room/library.ts";
import { SimRoom } from "#test/simulator/room/world.ts";

const TOKEN = "E".repeat(44);

function shareOf(...paths: string[]) {
  const files = paths.map((path) => ({ path, sizeBytes: 10 }));
  const events = new Emitter<{ progress: { state: string } }>();
  return Object.assign(events, { link: `https://site.example/#${TOKEN}`, files, done: Promise.resolve() });
}

test("a newcomer finds a share by its words as soon as it is ready, until the share stops", async () => {
  const world = new SimRoom({ hasRealKeys: true });
  const [one] = await world.gather(2);
  const share = shareOf("Zürich/Alps.jpg", "notes.txt");
  one.room.library.publish(share);
  const { library, ready } = world.join().room;
  assert.deepEqual(await world.settle(ready.then(() => library.find(" alps ZURICH"))), [
    {
      link: TOKEN,
      title: "Zürich and 1 more",
      paths: ["Zürich/Alps.jpg", "notes.txt"],
      fileCount: 2,
      sizeBytes: 20,
      holders: [one.id],
    },
  ]);
  assert.deepEqual(library.find("alps sea"), []);
  share.emit("progress", { state: "stopped" });
  await world.until(() => library.find().length === 0, 1 * second);
});

test("who has fetched a share holds it; without holders it is listed for ten more minutes", async () => {
  const world = new SimRoom();
  const [one, other, { room }] = await world.gather(3);
  const share = shareOf(...Array.from({ length: 1000 }, (_, at) => `photos/${at}.jpg`));
  const holders = async (afterMs = 1 * second) => {
    await world.run(afterMs);
    return room.library.find("holiday").map(({ holders }) => holders);
  };
  one.room.library.publish(share, { title: "Holiday" });
  assert.deepEqual(await holders(), [[one.id]]);
  await other.room.library.fetch(other.room.library.find()[0] as LibraryEntry, async () => share);
  assert.deepEqual(await holders(), [[one.id, other.id]]);
  void one.room.leave();
  assert.deepEqual(await holders(), [[other.id]]);
  void other.room.leave();
  assert.deepEqual([await holders(9 * minute), await holders(2 * minute)], [[[]], []]);
});

test("the 65th share, and what is none, get one error each", () => {
  const { library } = new SimRoom().join().room;
  const [withdraw] = Array.from({ length: 64 }, (_, at) => library.publish(shareOf(`${at}`)));
  assert.throws(() => library.publish(shareOf("more")), { code: "library-full" });
  withdraw?.();
  library.publish(shareOf("more"));
  withdraw?.();
  assert.equal(library.find().length, 64);
  assert.throws(() => library.publish(Promise.resolve() as never), {
    code: "bad-option",
    message: /await share/,
  });
});

test("a card with a URL or with fields of another type is not listed", () => {
  const library = new RoomLibrary({
    self: { id: "" },
    servers: {} as never,
    setCard() {},
    now: () => 0,
    onChange() {},
    onProblem() {},
  });
  const good = { link: TOKEN, title: "a", paths: ["a"], fileCount: 1, sizeBytes: 1 };
  const changes = [
    {},
    { link: `javascript:alert(1)#${TOKEN}` },
    { title: {} },
    { paths: [1] },
    { sizeBytes: -1 },
  ];
  for (const [at, change] of changes.entries())
    library.take({
      author: "other",
      slot: at + 1,
      body: Buffer.from(JSON.stringify({ ...good, ...change })),
    } as never);
  assert.deepEqual(library.find(), [{ ...good, holders: ["other"] }]);
});

const under = (token: string, share: ReturnType<typeof shareOf>) =>
  Object.assign(share, { link: token.repeat(44) });

test("files that were published again are listed once, and what nobody holds comes last", async () => {
  const world = new SimRoom();
  const [giver, { room }] = await world.gather(2);
  const found = () => room.library.find("alps").map(({ link, holders }) => `${link[0]} ${holders.length}`);
  giver.room.library.publish(under("A", shareOf("alps.jpg")));
  giver.room.library.publish(under("B", shareOf("alps.txt")));
  await world.run(1 * second);
  giver.sleep();
  const again = world.join();
  again.room.library.publish(under("C", shareOf("alps.txt")));
  await world.until(() => found().length === 3, 9 * second);
  assert.deepEqual(found(), ["A 1", "C 1", "B 1"]);
  await world.until(() => !room.members.has(giver.id));
  assert.deepEqual(found(), ["C 1", "A 0"]);
});

test("an entry is opened once however often it is fetched, and again after its share has stopped or failed", async () => {
  const world = new SimRoom();
  const [giver, { room }] = await world.gather(2);
  giver.room.library.publish(shareOf("note.txt"));
  await world.run(1 * second);
  const [entry] = room.library.find() as [LibraryEntry];
  let stops = 0;
  const receive = async () => Object.assign(shareOf("note.txt"), { stop: async () => void stops++ });
  await assert.rejects(room.library.fetch(entry, () => Promise.reject(new Error("no disk"))));
  const fetch = () => room.library.fetch(entry, receive);
  // More often than a shelf has slots.
  const [first, ...others] = await Promise.all(Array.from({ length: 70 }, fetch));
  assert.ok(first && others.every((other) => other === first));
  assert.equal(await room.library.fetch(entry, () => assert.fail("opened twice")), first);
  room.library.publish(under("A", shareOf("own")));
  first.emit("progress", { state: "stopped" });
  const next = await fetch();
  next.emit("progress", { state: "failed" });
  assert.deepEqual([new Set([first, next, await fetch()]).size, stops], [3, 1]);
});

test("a download whose last holder has left is reported, once", async () => {
  const world = new SimRoom();
  const [giver, taker] = await world.gather(2);
  giver.room.library.publish(shareOf("video"));
  await world.run(1 * second);
  const [entry] = taker.room.library.find() as [LibraryEntry];
  await taker.room.library.fetch(entry, async () =>
    Object.assign(shareOf("video"), { done: new Promise<void>(() => {}) }),
  );
  await world.run(5 * second);
  assert.deepEqual(taker.problems, []);
  void giver.room.leave();
  await world.run(5 * second);
  assert.deepEqual(taker.problems, ["member-left"]);
});

test("a newcomer finds the version of the member that joined last first, whomever it meets first", async () => {
  for (let seed = 1; seed <= 6; seed++) {
    const world = new SimRoom({ seed });
    for (const [at, { room }] of (await world.gather(2, 2 * second)).entries())
      room.library.publish(under("AB"[at] as string, shareOf("alps.jpg")));
    await world.gather(1);
    assert.deepEqual(
      world.members[2]?.room.library.find().map(({ link }) => link[0]),
      ["B", "A"],
    );
  }
});
