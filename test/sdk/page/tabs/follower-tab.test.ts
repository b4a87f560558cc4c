import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import type { RivuletEvents } from "#sdk/client/events.ts";
import { NO_STATS } from "#sdk/client/stats/statistics.ts";
import { deferred } from "../../../support/client/sample.ts";
import { bytesIn } from "../../../support/client/site.ts";
import { openBrowser, VIDEO, VIDEO_BYTES } from "../../../support/site/browser.ts";
import { waitFor } from "../../../support/wait-for.ts";

const A_STATS = { ...NO_STATS, peerBytes: 700, tracker: "up" } as const;

test("the first tab leads, and a second one asks it, byte for byte", async (t) => {
  const { open, engines, onLead } = openBrowser(t);
  const leader = open();
  await leader.ready;
  const follower = open();
  await follower.ready;
  assert.deepEqual([leader.role, follower.role], ["leader", "follower"]);
  assert.equal(onLead.length, 1);
  const own = await leader.fetch("/video.bin");
  const relayed = await follower.fetch("/video.bin");
  assert.equal(relayed.status, 200);
  assert.equal(relayed.url, VIDEO);
  assert.deepEqual(Object.fromEntries(relayed.headers), Object.fromEntries(own.headers));
  assert.deepEqual(await bytesIn(relayed), VIDEO_BYTES);
  assert.deepEqual(await bytesIn(own), VIDEO_BYTES);
  assert.equal(engines.length, 1);
});

test("a follower adopts, and learns what is cached and current, through the leader", async (t) => {
  const { open, engines } = openBrowser(t);
  await open().ready;
  const [engine] = engines;
  assert.ok(engine);
  Object.assign(engine, { whole: [VIDEO], current: false, hasPeers: true });
  const follower = open();
  await follower.ready;
  assert.equal(await follower.adopt("/video.bin", VIDEO_BYTES.slice(0, 5), 7), 5);
  assert.deepEqual(engine.adopted, [[VIDEO, 7, VIDEO_BYTES.slice(0, 5)]]);
  assert.deepEqual([await follower.isCurrent(), follower.company], [false, true]);
  assert.equal((await follower.fetchListed("/video.bin"))?.status, 200);
  await waitFor(() => follower.has("/video.bin"));
  engine.whole = [];
  await waitFor(() => !follower.has("/video.bin"));
});

test("a follower's Range request gets the leader's response, with its status and offset", async (t) => {
  const { open, engines } = openBrowser(t);
  open();
  const follower = open();
  const ranged = (range: string) => follower.fetch("/video.bin", { headers: { range } });
  const part = await ranged("bytes=4000-9999");
  assert.deepEqual([part.status, part.statusText], [206, "Partial Content"]);
  assert.equal(part.headers.get("content-range"), "bytes 4000-9999/12345");
  assert.deepEqual(await bytesIn(part), VIDEO_BYTES.slice(4000, 10_000));
  assert.deepEqual(await bytesIn(await ranged("bytes=-45")), VIDEO_BYTES.slice(12_300));
  const none = await ranged("bytes=99999-");
  assert.deepEqual([none.status, none.statusText], [416, "Range Not Satisfiable"]);
  assert.equal((await bytesIn(none)).byteLength, 0);
  assert.deepEqual(
    engines[0]?.asked.map(([, range]) => range),
    ["bytes=4000-9999", "bytes=-45", "bytes=99999-"],
  );
});

test("an empty response is delivered", async (t) => {
  const browser = openBrowser(t);
  browser.next.files = new Map([[VIDEO, new Uint8Array()]]);
  browser.open();
  const answer = await browser.open().fetch("/video.bin");
  assert.deepEqual([answer.status, (await bytesIn(answer)).byteLength], [200, 0]);
  assert.deepEqual(browser.plain, []);
});

test("what a player knows reaches the leader's engine, and what is not listed is the page's own fetch", async (t) => {
  const { open, engines, plain } = openBrowser(t);
  open();
  const follower = open();
  await follower.ready;
  await bytesIn(await follower.fetch("/video.bin", { playback: { dueInMs: 500 } }));
  assert.deepEqual(engines[0]?.inits[0]?.playback, { dueInMs: 500 });
  assert.equal(await (await follower.fetch("/other.txt")).text(), "the origin's own");
  assert.equal(await (await follower.fetch("/video.bin", { method: "POST" })).text(), "the origin's own");
  assert.deepEqual(plain, ["/other.txt", "/video.bin"]);
  assert.equal(engines[0]?.asked.length, 2);
});

test("a follower knows what is listed, however its URL is written", async (t) => {
  const { open } = openBrowser(t);
  const leader = open();
  const follower = open();
  await follower.ready;
  for (const tab of [leader, follower]) {
    assert.equal(tab.sizeOf("/video.bin"), VIDEO_BYTES.length);
    assert.equal(tab.sizeOf("vide%6F.bin#t=10"), VIDEO_BYTES.length);
    assert.equal(tab.lists(VIDEO), true);
    assert.equal(tab.lists("/video.bin?other"), false);
    assert.equal(tab.lists("https://"), false);
  }
});

test("a follower has the leader retry a manifest that did not load, and uses it and the owner's rules when it comes", async (t) => {
  const browser = openBrowser(t);
  browser.next.starts = false;
  browser.open();
  const follower = browser.open();
  const engine = await waitFor(() => browser.engines[0]);
  assert.ok(engine);
  engine.fail(new RivuletError("manifest-unreachable", "It answered 503."));
  await assert.rejects(follower.ready, { code: "manifest-unreachable" });
  const needs = engine.manifestNeeds;
  assert.equal(await (await follower.fetch("/video.bin")).text(), "the origin's own");
  await waitFor(() => engine.manifestNeeds > needs);
  engine.rules = { folder: new URL(".", VIDEO).href, mirrors: [], ignoreQuery: ["v"], ignorePath: [] };
  engine.recover();
  await waitFor(() => follower.state === "running");
  assert.equal(follower.error, undefined);
  assert.deepEqual(
    ["?v=2", "?t=2"].map((query) => follower.lists(VIDEO + query)),
    [true, false],
  );
  assert.deepEqual(await bytesIn(await follower.fetch("/video.bin")), VIDEO_BYTES);
});

test("a follower's stats, state and bandwidth estimate are the leader's", async (t) => {
  const { open, engines } = openBrowser(t);
  open();
  const follower = open();
  assert.equal(follower.state, "starting");
  assert.equal(follower.stats.tracker, "connecting");
  await follower.ready;
  assert.equal(follower.state, "running");
  const [engine] = engines;
  assert.ok(engine);
  engine.stats = A_STATS;
  engine.line = { bytesPerSecond: 5000, firstByteMs: 20 };
  await waitFor(() => follower.stats.peerBytes > 0);
  assert.deepEqual(follower.stats, A_STATS);
  assert.deepEqual(follower.line, engine.line);
});

test("events reach followers, each once, whether they listened before there was a leader or after", async (t) => {
  const { open, engines } = openBrowser(t);
  const received: string[] = [];
  const listen = (tab: ReturnType<typeof open>, who: string) =>
    tab.on("piece", ({ path }) => received.push(`${who} ${path}`));
  listen(open(), "leader");
  const early = open();
  listen(early, "early");
  await early.ready;
  const late = open();
  await late.ready;
  listen(late, "late");
  const [engine] = engines;
  assert.ok(engine);
  await waitFor(() => engine.listeners.get("piece") === 3);
  engine.emitter.emit("piece", { path: "a", bytes: 1, source: { from: "store" } });
  await waitFor(() => received.length >= 3);
  assert.deepEqual(received.sort(), ["early a", "late a", "leader a"]);
});

test("a follower that greets twice, as one does that took its leader to sleep, hears each event once", async (t) => {
  const browser = openBrowser(t);
  const channel = new BroadcastChannel(browser.channel);
  t.after(() => channel.close());
  const greetings: { readonly type: string }[] = [];
  channel.onmessage = ({ data }) => data.type === "hello" && greetings.push(data);
  await browser.open().ready;
  greetings.length = 0;
  const follower = browser.open();
  const received: string[] = [];
  follower.on("piece", ({ path }) => received.push(path));
  await follower.ready;
  const [engine] = browser.engines;
  assert.ok(engine);
  await waitFor(() => engine.listeners.get("piece") === 1);
  for (const greeting of greetings) channel.postMessage(greeting);
  assert.deepEqual(await bytesIn(await follower.fetch("/video.bin")), VIDEO_BYTES);
  assert.equal(engine.listeners.get("piece"), 1);
  engine.emitter.emit("piece", { path: "a", bytes: 1, source: { from: "store" } });
  await waitFor(() => received.length > 0);
  assert.deepEqual(received, ["a"]);
});

test("each tab says what is shared, and before the visitor agreed that nothing is", async (t) => {
  const { open, engines } = openBrowser(t);
  const leader = open();
  await leader.ready;
  const sharing = { downloads: true, uploads: false, because: ["saveData"] } as const;
  Object.assign(engines[0] ?? assert.fail(), { sharing });
  const follower = open();
  await follower.ready;
  assert.deepEqual([leader.sharing, follower.sharing], [sharing, sharing]);
  const unasked = open({ consent: new Promise(() => undefined) });
  assert.deepEqual(unasked.sharing, { downloads: false, uploads: false, because: ["consent"] });
});

test("a problem reaches followers as an error with its code", async (t) => {
  const browser = openBrowser(t);
  browser.next.starts = false;
  browser.open();
  const follower = browser.open();
  const problems: RivuletEvents["problem"][] = [];
  follower.on("problem", (problem) => problems.push(problem));
  await waitFor(() => browser.engines.length > 0);
  const [engine] = browser.engines;
  assert.ok(engine);
  await waitFor(() => engine.emitter.has("problem"));
  engine.fail(new RivuletError("manifest-unreachable", "Serve it."));
  await assert.rejects(follower.ready, (error) => {
    assert.ok(error instanceof RivuletError);
    assert.deepEqual([error.code, error.message], ["manifest-unreachable", "Serve it."]);
    return true;
  });
  await waitFor(() => problems.length > 0);
  assert.ok(problems[0] instanceof RivuletError);
  assert.deepEqual([problems[0].code, problems[0].message], ["manifest-unreachable", "Serve it."]);
  assert.equal(follower.state, "origin-only");
  assert.equal(follower.error?.code, "manifest-unreachable");
  assert.equal(await (await follower.fetch("/video.bin")).text(), "the origin's own");
});

test("followers that wait for a first leader are served by it", async (t) => {
  const browser = openBrowser(t);
  browser.next.starts = false;
  browser.open();
  const follower = browser.open();
  const fetching = follower.fetch("/video.bin");
  await waitFor(() => browser.engines.length > 0);
  browser.engines[0]?.start();
  assert.deepEqual(await bytesIn(await fetching), VIDEO_BYTES);
  assert.deepEqual(browser.plain, []);
});

test("media that is needed soon does not wait for a leader that is slow to start", async (t) => {
  const browser = openBrowser(t);
  browser.next.starts = false;
  browser.open();
  const follower = browser.open();
  const answer = await follower.fetch("/video.bin", { playback: { dueInMs: 0 } });
  assert.equal(await answer.text(), "the origin's own");
});

test("a follower's aborted fetch fails immediately with its reason, and the leader stops", async (t) => {
  const browser = openBrowser(t);
  const { open, engines } = browser;
  open();
  const follower = open();
  await follower.ready;
  const [engine] = engines;
  assert.ok(engine);
  const reason = new Error("The visitor went on.");

  const early = new AbortController();
  const answer = deferred<Response>();
  engine.fetchListed = (_url, init) => {
    engine.inits.push(init);
    return answer.promise;
  };
  const waiting = follower.fetch("/video.bin", { signal: early.signal });
  await waitFor(() => engine.inits.length > 0);
  early.abort(reason);
  await assert.rejects(waiting, reason);
  assert.equal(engine.inits[0]?.signal?.aborted, false);
  answer.resolve(new Response(new ReadableStream()));
  await waitFor(() => engine.inits[0]?.signal?.aborted === true);

  Reflect.deleteProperty(engine, "fetchListed");
  engine.stopsAt = 5000;
  const late = new AbortController();
  const begun = await follower.fetch("/video.bin", { signal: late.signal });
  late.abort(reason);
  await assert.rejects(begun.arrayBuffer(), reason);
  await waitFor(() => engine.inits[1]?.signal?.aborted === true);
  await assert.rejects(follower.fetch("/video.bin", { signal: late.signal }), reason);
});

test("addManifest fails when the leader never replies", async (t) => {
  const { open, engines, lateTimers } = openBrowser(t);
  await open().ready;
  const follower = open();
  await follower.ready;
  const called = deferred<void>();
  Object.assign(engines[0] ?? {}, { addManifest: () => new Promise(() => called.resolve()) });
  const adding = follower.addManifest("/more.json");
  await called.promise;
  for (const timeout of lateTimers.splice(0)) timeout();
  await assert.rejects(adding, { code: "manifest-unreachable", message: /did not reply to addManifest/ });
});
