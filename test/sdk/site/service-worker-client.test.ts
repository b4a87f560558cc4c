import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { VERSION } from "#sdk/base/version.ts";
import { OriginRequests } from "#sdk/page/tabs/tab-role.ts";
import { deferred, settled } from "../../support/client/sample.ts";
import { VIDEO, VIDEO_BYTES } from "../../support/site/browser.ts";
import { linkedPage, MANIFEST, WORKER_URL, workerEnd } from "../../support/site/fake-container.ts";
import { FakeEngine } from "../../support/site/fake-engine.ts";
import { bytesOfResponse, PATIENT_MS, responseOf } from "../../support/site/relay.ts";
// The module opens its database once, and keeps it.
import "#test/support/own-process.ts";
import { waitFor } from "../../support/wait-for.ts";

const READY = { ready: Promise.resolve(), role: "follower" } as const;

function engineOf({ starts = true } = {}): FakeEngine {
  const engine = new FakeEngine(new Map([[VIDEO, VIDEO_BYTES]]), 1);
  if (starts) engine.start();
  return engine;
}

/** A page that leads, and the worker's end of its port. */
async function leadingPage(t: TestContext, originRequests?: Pick<OriginRequests, "has">) {
  const page = linkedPage(t);
  const engine = engineOf();
  const stop = page.lead(engine, originRequests);
  await waitFor(() => page.container.ports.length === 1);
  const [port] = page.container.ports as [MessagePort];
  return { ...page, engine, stop, ...workerEnd(port) };
}

const TELLS = { version: VERSION, waitsForPeers: false };

test("the Service Worker is registered, and told to claim a page that was loaded before it", async (t) => {
  const { container, workerClient } = linkedPage(t, { controlled: false });
  assert.equal(container.started, true);
  await waitFor(() => container.types.includes("claim"));
  assert.deepEqual(container.registered, [WORKER_URL]);
  assert.deepEqual(container.sent, [{ rivulet: "claim", media: [VIDEO], keep: false }]);
  container.control();
  assert.equal(await workerClient.serves(READY), true);
});

test("a guarded page says so immediately, and again before it leads", async (t) => {
  const { container, lead } = linkedPage(t, { isGuarded: true });
  assert.deepEqual(container.types, ["guarded"]);
  lead(engineOf());
  await waitFor(() => container.types.includes("lead"));
  assert.deepEqual(container.types.slice(0, 3), ["guarded", "guarded", "lead"]);
});

test("a page that is already controlled is not claimed", async (t) => {
  const { container, workerClient } = linkedPage(t);
  assert.equal(await workerClient.serves(READY), true);
  assert.deepEqual(container.types, []);
});

test("a Service Worker that does not claim the page is not waited for", async (t) => {
  const { workerClient } = linkedPage(t, { controlled: false });
  assert.equal(await workerClient.serves(READY), false);
});

test("after the wait for the engine, a Service Worker that took control meanwhile or just then counts", async (t) => {
  const { container, workerClient } = linkedPage(t, { controlled: false });
  assert.equal(await workerClient.controlled, false, "not within a second");
  const served = workerClient.serves(READY);
  await settled();
  container.control();
  assert.equal(await served, true);
});

test("a controlled page does not wait for a late engine", async (t) => {
  const { workerClient } = linkedPage(t);
  assert.equal(await workerClient.serves({ ready: new Promise(() => undefined), role: undefined }, 1), true);
});

test("a failed registration logs a warning, and the page runs without a Service Worker", async (t) => {
  const { workerClient, complaints } = linkedPage(t, { controlled: false, refusal: "Bad MIME type" });
  assert.equal(await workerClient.serves(READY), false);
  assert.match(complaints.join(), /worker-unavailable.*Bad MIME type.*Serve rivulet-sw\.js there/);
});

test("a page introduces itself when its engine runs, and not before", async (t) => {
  const { container, lead } = linkedPage(t);
  const engine = engineOf({ starts: false });
  lead(engine);
  await settled();
  container.emitMessage({ rivulet: "who" });
  assert.deepEqual(container.types, []);
  engine.start();
  await waitFor(() => container.ports.length === 1);
  assert.deepEqual(container.sent, [
    {
      rivulet: "lead",
      manifest: MANIFEST,
      catalogue: engine.catalogue(),
      keep: false,
      hasPeers: false,
      ...TELLS,
    },
  ]);
  assert.deepEqual(container.playing, [VIDEO], "a worker that starts again learns of a stream first");
});

test("the Service Worker is told whether the engine has peers", async (t) => {
  const { container, workerClient, lead } = linkedPage(t);
  const engine = engineOf();
  engine.hasPeers = undefined;
  lead(engine);
  await waitFor(() => container.ports.length === 1);
  assert.deepEqual(container.sent[0], {
    ...{ rivulet: "lead", manifest: MANIFEST, catalogue: engine.catalogue(), keep: false },
    hasPeers: null,
    ...TELLS,
  });
  const { hasPeers } = workerEnd(container.ports[0] ?? assert.fail());
  workerClient.reportPeers(false);
  workerClient.reportPeers(true);
  await waitFor(() => hasPeers.length === 2);
  assert.deepEqual(hasPeers, [false, true]);
});

test("the Service Worker is told how much of a range the engine and its peers have", async (t) => {
  const { container, lead } = linkedPage(t);
  lead(Object.assign(engineOf(), { availability: async () => "some" as const }));
  await waitFor(() => container.ports.length === 1);
  const { post, available } = workerEnd(container.ports[0] ?? assert.fail());
  post({ type: "available?", id: 0, url: VIDEO, start: 0, end: 1 });
  await waitFor(() => available.length === 1);
  assert.deepEqual(available, ["some"]);
});

test("the Service Worker is told which files are fully stored, when the page starts and stops leading", async (t) => {
  const { container, lead } = linkedPage(t);
  const engine = engineOf();
  engine.whole = [VIDEO];
  const stop = lead(engine);
  await waitFor(() => container.sent.length === 2);
  const [, had] = container.sent;
  assert.deepEqual(had, { rivulet: "had", urls: [VIDEO], isCached: false });
  stop();
  assert.deepEqual(container.sent.slice(2), [had, { rivulet: "leave", manifest: MANIFEST }]);
});

test("a page replies to the Service Worker's keep-alive message", async (t) => {
  const { container } = linkedPage(t);
  container.emitMessage({ rivulet: "wake" });
  assert.deepEqual(container.types, ["awake"]);
});

test("a page reads the HTTP cache through the Service Worker, and reports its data-rivulet URLs", async (t) => {
  const { container, workerClient } = linkedPage(t);
  const found = workerClient.read(VIDEO);
  container.ports[0]?.postMessage(VIDEO_BYTES.buffer);
  assert.deepEqual(new Uint8Array((await found) ?? assert.fail()), VIDEO_BYTES);
  const missing = workerClient.read(VIDEO);
  container.ports[1]?.postMessage(null);
  assert.equal(await missing, undefined);
  const marking = workerClient.mark([VIDEO]);
  container.ports[2]?.postMessage("marked");
  await marking;
  assert.deepEqual(container.types, ["read", "read", "mark"]);
});

test("a leader connects again when the Service Worker restarts or is replaced", async (t) => {
  const { container, engine, client, post } = await leadingPage(t);
  const asking = client.fetch({ url: VIDEO, range: null }, PATIENT_MS);
  await responseOf(asking);
  container.emitMessage({ rivulet: "who" });
  container.control();
  for (const foreign of [undefined, null, "who", { type: "who" }, { rivulet: "other" }])
    container.emitMessage(foreign);
  assert.deepEqual(container.types, ["lead", "lead", "lead"]);
  // Only the last port is used.
  post({ type: "used", url: VIDEO, start: 0, end: 1, from: "store" });
  const last = workerEnd(container.ports[2] ?? assert.fail());
  last.post({ type: "used", url: VIDEO, start: 0, end: 2, from: "store" });
  await waitFor(() => engine.usedParts.length > 0);
  assert.deepEqual(engine.usedParts, [[VIDEO, 0, 2, "store"]]);
  client.close();
});

test("an engine that cannot run makes the page say so, so that nobody waits for it", async (t) => {
  const { container, workerClient, lead } = linkedPage(t);
  const engine = engineOf({ starts: false });
  lead(engine);
  engine.fail(new RivuletError("manifest-unreachable", "Serve it."));
  await waitFor(() => container.types.includes("leave"));
  assert.deepEqual(container.sent, [{ rivulet: "leave", manifest: MANIFEST }]);
  assert.equal(await workerClient.serves({ ready: Promise.reject(engine.error), role: undefined }), false);
  assert.equal(container.types.at(-1), "leave");
});

test("a leader tab's elements wait until the Service Worker reports that it is serving", async (t) => {
  const { workerClient, post } = await leadingPage(t);
  let isServing = false;
  const serving = workerClient.serves({ ready: Promise.resolve(), role: "leader" }).then((serves) => {
    isServing = true;
    return serves;
  });
  await settled();
  assert.equal(isServing, false);
  post({ type: "serving", version: VERSION });
  assert.equal(await serving, true);
});

test("a page leaves a Service Worker of another release, and says to update", async (t) => {
  const { container, post, complaints } = await leadingPage(t);
  post({ type: "serving", version: "0.7.0" });
  await waitFor(() => container.types.includes("leave"));
  assert.match(complaints.join(), /rivulet-sw\.js is not from .* Update all scripts/);
});

test("the engine serves the Service Worker's requests, byte for byte", async (t) => {
  const { engine, client } = await leadingPage(t);
  const whole = await responseOf(client.fetch({ url: VIDEO, range: null }, PATIENT_MS));
  assert.deepEqual(await bytesOfResponse(whole), [...VIDEO_BYTES]);
  const part = await responseOf(client.fetch({ url: VIDEO, range: "bytes=100-199" }, PATIENT_MS));
  assert.deepEqual([part.status, part.headers.get("content-range")], [206, "bytes 100-199/12345"]);
  assert.deepEqual(await bytesOfResponse(part), [...VIDEO_BYTES.slice(100, 200)]);
  assert.equal(await client.fetch({ url: `${VIDEO}?other`, range: null }, PATIENT_MS), undefined);
  assert.equal(engine.asked.length, 3);
});

test("the Service Worker's request is refused for a URL on which this page has fallen back to the origin", async (t) => {
  const originRequests = new OriginRequests();
  const { engine, client } = await leadingPage(t, originRequests);
  const answer = deferred();
  const ways = [`${VIDEO}#t=10`, VIDEO.replace("video", "vide%6F")];
  const passed = ways.map((url) => originRequests.track(url, () => answer.promise));
  assert.equal(await client.fetch({ url: VIDEO, range: null }, PATIENT_MS), undefined);
  assert.equal(engine.asked.length, 0);
  answer.resolve();
  await Promise.all(passed);
  await assert.rejects(
    originRequests.track(VIDEO, () => Promise.reject(new TypeError("The origin is down."))),
  );
  (await responseOf(client.fetch({ url: VIDEO, range: null }, PATIENT_MS))).cancel();
  assert.equal(originRequests.has(VIDEO), false);
});

test("what the network brought is adopted, and what the store had is used", async (t) => {
  const { engine, post } = await leadingPage(t);
  post({ type: "adopt", url: VIDEO, offset: 100, bytes: VIDEO_BYTES.slice(100, 300) });
  post({ type: "used", url: VIDEO, start: 5, end: 9, from: "store" });
  await waitFor(() => engine.usedParts.length === 1);
  assert.deepEqual(engine.adopted, [[VIDEO, 100, VIDEO_BYTES.slice(100, 300)]]);
  assert.deepEqual(engine.usedParts, [[VIDEO, 5, 9, "store"]]);
});

test("a page that stops leading says so, and serves nothing more", async (t) => {
  const { container, engine, stop, client } = await leadingPage(t);
  engine.stopsAt = 5000;
  await responseOf(client.fetch({ url: VIDEO, range: null }, PATIENT_MS));
  stop();
  assert.deepEqual(container.types, ["lead", "leave"]);
  assert.equal(engine.inits[0]?.signal?.aborted, true);
  container.emitMessage({ rivulet: "who" });
  container.control();
  assert.deepEqual(container.types, ["lead", "leave"]);
  client.close();
});

test("the file index is persisted for a Service Worker restart, unless storage is off", async (t) => {
  const opened: string[] = [];
  const open = (name: string) => ({ opened: opened.push(name) });
  Object.assign(globalThis, { indexedDB: { open } });
  t.after(() => Reflect.deleteProperty(globalThis, "indexedDB"));
  for (const keep of [false, true]) {
    const { container, lead } = linkedPage(t, { keep });
    lead(engineOf());
    await waitFor(() => container.ports.length === 1);
    assert.equal(opened.length, keep ? 1 : 0);
  }
  // Nothing is listed for a live stream.
  const { container, lead } = linkedPage(t, { keep: true });
  const engine = engineOf();
  engine.catalogue = () => ({ content: "", entries: [] });
  lead(engine);
  await waitFor(() => container.ports.length === 1);
  assert.equal(opened.length, 1);
});
