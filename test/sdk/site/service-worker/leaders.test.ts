import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { VERSION } from "#sdk/base/version.ts";
import type { ServiceWorkerMessage } from "#sdk/site/service-worker/messages.ts";
import { deferred, settled } from "../../../support/client/sample.ts";
import { PATIENT_MS, responseOf } from "../../../support/site/relay.ts";
import { MANIFEST, openWorker, VIDEO } from "../../../support/site/worker-stage.ts";
import { waitFor } from "../../../support/wait-for.ts";

const QUESTION = { url: VIDEO, range: null };
const endless = async () => new Response(new ReadableStream());
const silent = () => new Promise<undefined>(() => undefined);

test("the page that leads is told that it is heard, and asked", async (t) => {
  const { leaders, lead } = openWorker(t);
  assert.equal(leaders.get(MANIFEST), undefined);
  const page = lead("a", async () => new Response("answer"));
  const leader = leaders.get(MANIFEST);
  assert.equal(leader?.pageId, "a");
  assert.equal((await responseOf(leader?.remote.fetch(QUESTION, PATIENT_MS) ?? assert.fail())).status, 200);
  assert.deepEqual(page.received[0], { type: "serving", version: VERSION });
  assert.deepEqual(page.asked, [[VIDEO, null]]);
  assert.equal(leaders.get("https://site.example/other.json"), undefined);
});

test("a starting Service Worker asks all open pages once who leads", async (t) => {
  const { leaders, lead, pages } = openWorker(t, ["a", "b"]);
  let came = 0;
  void leaders.changed.then(() => came++);
  await settled();
  assert.deepEqual([...pages.open.values()], [[{ rivulet: "who" }], [{ rivulet: "who" }]]);
  assert.equal(came, 0);
  const { open } = pages;
  const b = open.get("b");
  lead("a");
  leaders.leave(MANIFEST, "a");
  await settled();
  assert.deepEqual([came, b?.length], [1, 1]);
});

test("whoever waits for a leader hears of each that comes", async (t) => {
  const { leaders, lead } = openWorker(t);
  lead("a");
  const coming = leaders.changed;
  lead("b");
  await coming;
  assert.equal(leaders.get(MANIFEST)?.pageId, "b");
});

test("only the leader itself can leave, which aborts its responses", async (t) => {
  const { leaders, lead } = openWorker(t);
  lead("a", silent);
  const asking = leaders.get(MANIFEST)?.remote.fetch(QUESTION, PATIENT_MS);
  leaders.leave(MANIFEST, "b");
  assert.equal(leaders.get(MANIFEST)?.pageId, "a");
  leaders.leave(MANIFEST, "a");
  assert.equal(await asking, "gone");
  assert.equal(leaders.get(MANIFEST), undefined);
});

test("a leader that connects again is used through its new port", async (t) => {
  const { leaders, lead } = openWorker(t);
  const before = deferred<Response>();
  const first = lead("a", () => before.promise);
  const asking = leaders.get(MANIFEST)?.remote.fetch(QUESTION, PATIENT_MS);
  await waitFor(() => first.asked.length === 1);
  const second = lead("a", async () => new Response("answer"));
  assert.equal(await asking, "gone");
  const asked = leaders.get(MANIFEST)?.remote.fetch(QUESTION, PATIENT_MS) ?? assert.fail();
  assert.equal((await responseOf(asked)).status, 200);
  assert.deepEqual([first.asked.length, second.asked.length], [1, 1]);
});

test("what came from the network before anybody led waits for who does, up to 24 MiB", async (t) => {
  const { leaders, lead } = openWorker(t);
  const [other, third] = ["other", "third"].map((name) => `https://site.example/${name}.json`) as [
    string,
    string,
  ];
  const adopt = (bytes: number, offset: number, manifest = MANIFEST) =>
    leaders.adopt(manifest, { url: VIDEO, offset, bytes: new Uint8Array(bytes) });
  const sent = ({ received }: ReturnType<typeof lead>) =>
    received
      .filter(
        (message): message is Extract<ServiceWorkerMessage, { type: "adopt" }> => message.type === "adopt",
      )
      .map(({ offset, bytes }) => [offset, bytes.byteLength]);
  for (let offset = 0; offset < 4; offset++) adopt(7 * MIB, offset);
  adopt(3 * MIB, 4, other);
  adopt(1, 5);
  const page = lead("a");
  await waitFor(() => sent(page).length === 3);
  // Messages do not wait any more.
  adopt(5, 6);
  leaders.used(MANIFEST, { url: VIDEO, start: 1, end: 2, from: "store" });
  await waitFor(() => page.received.at(-1)?.type === "used");
  assert.deepEqual(sent(page), [
    [0, 7 * MIB],
    [1, 7 * MIB],
    [2, 7 * MIB],
    [6, 5],
  ]);
  // Those for another manifest still wait, and there is room again.
  adopt(20 * MIB, 7, third);
  adopt(2 * MIB, 8, third);
  const others = [lead("b", undefined, { manifest: other }), lead("c", undefined, { manifest: third })];
  await waitFor(() => others.every(({ received }) => received.length === 2));
  assert.deepEqual(others.map(sent), [[[4, 3 * MIB]], [[7, 20 * MIB]]]);
});

test("store reads from before there was a leader are reported to the next one", async (t) => {
  const { leaders, lead } = openWorker(t);
  const used = { url: VIDEO, start: 0, end: 9, from: "store" } as const;
  leaders.used(MANIFEST, used);
  const page = lead("a", silent);
  await waitFor(() => page.received.length >= 2);
  assert.deepEqual(page.received, [
    { type: "serving", version: VERSION },
    { type: "used", ...used },
  ]);
});

test("the responses in flight from a closed page are aborted", async (t) => {
  const { leaders, lead, pages } = openWorker(t);
  lead("a", endless);
  const asking = leaders.get(MANIFEST)?.remote.fetch(QUESTION, PATIENT_MS) ?? assert.fail();
  const answer = await responseOf(asking);
  leaders.watchPages();
  leaders.watchPages();
  let failed = false;
  const reading = answer.read();
  reading.catch(() => {
    failed = true;
  });
  await waitFor(() => pages.looks >= 2);
  assert.equal(failed, false);
  pages.open.delete("a");
  await assert.rejects(reading, /gone/);
  assert.equal(leaders.get(MANIFEST), undefined);
});

test("a page that takes over while it is looked whether the one before is there leads on", async (t) => {
  const { leaders, lead, pages } = openWorker(t);
  lead("a", endless);
  void leaders.get(MANIFEST)?.remote.fetch(QUESTION, PATIENT_MS);
  const looked = deferred();
  const [began, begin] = [deferred(), pages.get.bind(pages)];
  pages.get = async (id) => {
    began.resolve();
    await looked.promise;
    return begin(id);
  };
  leaders.watchPages();
  await began.promise;
  pages.open.delete("a");
  lead("b");
  looked.resolve();
  await settled();
  assert.equal(leaders.get(MANIFEST)?.pageId, "b");
});

test("pages without pending requests are not polled", async (t) => {
  const { leaders, lead, pages } = openWorker(t);
  lead("a", endless);
  const asking = leaders.get(MANIFEST)?.remote.fetch(QUESTION, PATIENT_MS) ?? assert.fail();
  const answer = await responseOf(asking);
  leaders.watchPages();
  await waitFor(() => pages.looks === 1);
  answer.cancel();
  await new Promise((resolve) => setTimeout(resolve, 600));
  assert.equal(pages.looks, 1);
});

test("a leader whose peers have left is not taken to be alone; the next one is, if no peer comes", async (t) => {
  const { lead, hadPeers } = openWorker(t);
  const page = lead("a", undefined, { hasPeers: null });
  page.reportPeers(false);
  page.reportPeers(true);
  page.reportPeers(false);
  await waitFor(() => hadPeers.length === 3);
  lead("b", undefined, { hasPeers: false });
  assert.deepEqual(hadPeers, [false, true, true, false]);
});

test("a control visit is not recorded as alone, and takes it back if it was", async (t) => {
  const { lead, hadPeers } = openWorker(t);
  const page = lead("a", undefined, { hasPeers: null });
  page.reportPeers(false, true);
  page.reportPeers(false);
  page.reportPeers(false, true);
  await page.flush();
  assert.deepEqual(hadPeers, [false, true]);
});
