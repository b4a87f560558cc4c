import assert from "node:assert/strict";
import { it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { openRoomStage, type RoomPageGlobals } from "../../support/pages/room-stage.ts";
import type { SharePageGlobals } from "../../support/pages/share-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { sendFrom, wrongBytes } from "../share/support/share-visit.ts";
import { allConnected, enter, PATIENT, type Visitor } from "./support/room-visit.ts";

declare const window: RoomPageGlobals & Required<SharePageGlobals>;

const FILES = [
  { path: "trip/Zürich.jpg", sizeBytes: 300_000, seed: 1 },
  { path: "trip/notes.txt", sizeBytes: 1000, seed: 2 },
];

function find({ page }: Visitor, words: string) {
  return page.evaluate((words) => window.room.library.find(words), words);
}

async function seesHolders(visitor: Visitor, holders: readonly Visitor[]): Promise<void> {
  const ids = new Set(holders.map(({ id }) => id));
  await waitFor(() => find(visitor, "alps"), {
    ...PATIENT,
    until: (found) => found.length === 1 && isDeepStrictEqual(new Set(found[0]?.holders), ids),
    otherwise: `The holders are not ${[...ids]}`,
  });
}

async function fetchAndCheck(visitor: Visitor): Promise<void> {
  await visitor.page.evaluate(async () => {
    const [entry] = window.room.library.find("zurich");
    if (!entry) throw new Error("It is not found by a file's name.");
    window.received = await window.room.library.fetch(entry, window.receive);
    await window.received.done;
  });
  assert.deepEqual(await wrongBytes(visitor, FILES), [0, 0]);
}

it("published files are found by name, and come from another holder when the publisher has left", async (t) => {
  const stage = await openRoomStage();
  t.after(() => stage.close());
  const visit = async (link?: string) => {
    const opened = await stage.open();
    await opened.page.evaluate(
      'import("/sdk/share.js").then((all) => void Object.assign(window, all, { problems: [] }))',
    );
    return enter(opened, link);
  };
  const ann = await visit();
  const ben = await visit(ann.link);
  await allConnected(ann, ben);

  await sendFrom(ann, stage, { files: FILES });
  await ann.page.evaluate(() => void window.room.library.publish(window.sent, { title: "The Alps" }));
  await seesHolders(ben, [ann]);
  const [entry] = await find(ben, "ALPS notes");
  assert.deepEqual([entry?.title, entry?.fileCount, entry?.sizeBytes], ["The Alps", 2, 301_000]);
  assert.deepEqual(await find(ben, "alps andes"), []);
  await fetchAndCheck(ben);

  await seesHolders(ann, [ann, ben]);

  await ann.page.goto("about:blank");
  await ann.close();
  await seesHolders(ben, [ben]);
  const latecomer = await visit(ann.link);
  await seesHolders(latecomer, [ben]);
  await fetchAndCheck(latecomer);
});

it("an entry can be fetched again, also in the page's next room, and a File of a removed frame can be sent", async (t) => {
  const stage = await openRoomStage(["#sdk/share/browser/index.ts"]);
  t.after(() => stage.close());
  const giver = await enter(await stage.open());
  const taker = await enter(await stage.open(), giver.link);
  await allConnected(giver, taker);
  const options = { signal: stage.signalUrl, workerUrl: "/sdk/rivulet-share-worker.js" };
  await giver.page.evaluate(async (options) => {
    window.room.library.publish(await window.share([new File(["snow"], "alps.txt")], options));
  }, options);
  const take = async () => {
    await seesHolders(taker, [giver]);
    return taker.page.evaluate(async (options) => {
      const [entry] = window.room.library.find();
      const open = () => window.room.library.fetch(entry as never, (link) => window.receive(link, options));
      await (await open()).done;
      return (await (await open()).file(0))?.text();
    }, options);
  };
  assert.equal(await take(), "snow");
  await taker.page.evaluate(() => window.room.leave());
  const again = await enter(taker, giver.link);
  assert.equal(await take(), "snow");

  await allConnected(giver, again);
  await giver.page.evaluate(async (to) => {
    const frame = document.body.appendChild(document.createElement("iframe"));
    const file = new (frame.contentWindow as unknown as typeof globalThis).File(["ice"], "a.txt");
    frame.remove();
    await window.room.topic("files").send(file, { to });
  }, again.id);
  const received = await taker.page.evaluate(
    () =>
      new Promise((resolve) =>
        window.room.topic<File>("files").on("message", (file) => resolve(file.text())),
      ),
  );
  assert.equal(received, "ice");
});
