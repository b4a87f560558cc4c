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
  const library = new RoomLibrary({ self: { id: "" }, servers: {} as never, setCard() {}, onChange() {} });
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
