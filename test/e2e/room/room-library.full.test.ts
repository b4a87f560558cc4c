import assert from "node:assert/strict";
import { it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { openRoomStage, type RoomPageGlobals } from "../../support/pages/room-stage.ts";
import type { SharePageGlobals } from "../../support/pages/share-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { progressOf, sendFrom, wrongBytes } from "../share/support/share-visit.ts";
import { allConnected, enter, PATIENT, type Visitor } from "./support/room-visit.ts";

declare const window: RoomPageGlobals & Required<SharePageGlobals>;

const FILES = [
  { path: "trip/Zürich.jpg", sizeBytes: 3_000_000, seed: 1 },
  { path: "trip/notes.txt", sizeBytes: 1000, seed: 2 },
];
/** So that one holder has not sent it all before the next is connected. */
const UPLOAD_BYTES_PER_SECOND = 1_000_000;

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
  await visitor.page.evaluate(async (uploadBytesPerSecond) => {
    const [entry] = window.room.library.find("zurich");
    if (!entry) throw new Error("It is not found by a file's name.");
    window.received = await window.room.library.fetch(entry, (link, servers) =>
      window.receive(link, { ...servers, uploadBytesPerSecond }),
    );
    await window.received.done;
  }, UPLOAD_BYTES_PER_SECOND);
  assert.deepEqual(await wrongBytes(visitor, FILES), [0, 0]);
}

it("published files are found by name, come from several members, and stay when the publisher has left", async (t) => {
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
  const [ben, cay] = [await visit(ann.link), await visit(ann.link)];
  await allConnected(ann, ben, cay);

  await sendFrom(ann, stage, { files: FILES, uploadBytesPerSecond: UPLOAD_BYTES_PER_SECOND });
  await ann.page.evaluate(() => void window.room.library.publish(window.sent, { title: "The Alps" }));
  await seesHolders(ben, [ann]);
  const [entry] = await find(ben, "ALPS notes");
  assert.deepEqual([entry?.title, entry?.fileCount, entry?.sizeBytes], ["The Alps", 2, 3_001_000]);
  assert.deepEqual(await find(ben, "alps andes"), []);
  await fetchAndCheck(ben);

  await seesHolders(cay, [ann, ben]);
  const uploaded = async (holder: Visitor) => (await progressOf(holder))?.uploadedBytes ?? 0;
  const toBen = await waitFor(() => uploaded(ann), { until: (bytes) => bytes >= 3_001_000 });
  await fetchAndCheck(cay);
  const parts = await waitFor(async () => [(await uploaded(ann)) - toBen, await uploaded(ben)], {
    until: (parts) => parts.every((bytes) => bytes > 0),
    otherwise: "Not both holders sent bytes",
  });
  t.diagnostic(`bytes from the two holders: ${parts.join(" and ")}`);

  await ann.page.goto("about:blank");
  await ann.close();
  await seesHolders(ben, [ben, cay]);
  const latecomer = await visit(ann.link);
  await seesHolders(latecomer, [ben, cay]);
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
