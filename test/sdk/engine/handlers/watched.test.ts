import assert from "node:assert/strict";
import { test } from "node:test";
import type { ContentId } from "#sdk/base/ids.ts";
import { Geometry } from "#sdk/content/geometry.ts";
import type { Effect } from "#sdk/engine/io.ts";
import { contentNo } from "#test/simulator/sim-content.ts";
import {
  connect,
  deployment,
  exchange,
  file,
  type Title,
  Visitor,
} from "#test/support/engine/deployments.ts";
import { of, peerNo, sent } from "#test/support/engine/stage.ts";

const [WATCHED, EARLIER, PLAYED] = [contentNo(101), contentNo(102), contentNo(103)];
const [OLD, OLDER, NEW, SCRIPT] = [file("old", 3), file("older", 3), file("new", 3), file("script", 3)];
const playing = { track: 7, segment: 40 };

function online(number: number, options = {}): Visitor {
  const visitor = new Visitor(number, options);
  visitor.input({ type: "tracker", tracker: { state: "up" } });
  return visitor;
}

function hasWatched(visitor: Visitor, swarm: ContentId, isUnannounced = false): Title {
  const title = { content: `e${swarm.slice(1)}` as ContentId, geometry: Geometry.growing(), files: [] };
  visitor.loads(title);
  visitor.input({
    type: "meet",
    content: title.content,
    swarms: [swarm],
    watched: { playing, isUnannounced },
  });
  return title;
}

/** It plays one title on a site with a manifest, and has watched two others. */
function returning(): Visitor {
  const seeder = online(1, { pingAfterMs: 60_000 });
  seeder.loads(deployment(SCRIPT), [SCRIPT]);
  seeder.adopts(seeder.opensTitle(PLAYED), NEW);
  seeder.adopts(hasWatched(seeder, WATCHED), OLD);
  seeder.adopts(hasWatched(seeder, EARLIER), OLDER);
  return seeder;
}

function lists(visitor: Visitor, content: ContentId, ...peers: number[]): Effect[] {
  const candidates = peers.map((number) => ({ peer: peerNo(number), complete: false }));
  return visitor.input({ type: "candidates", content, candidates, intervalMs: 120_000 });
}

function announces(effects: readonly Effect[], swarm: ContentId) {
  return of(effects, "announce").filter(({ content }) => content === swarm);
}

function offer(visitor: Visitor, number: number, content: ContentId): Effect[] {
  const dial = { content, dial: "1".repeat(16) as never };
  visitor.input({ type: "introduced", from: peerNo(number), ...dial, signal: { type: "offer", degree: 0 } });
  return visitor.input({ type: "offered", peer: peerNo(number), ...dial });
}

function fill(visitor: Visitor, swarm: ContentId, from: number, count: number): void {
  for (let number = from; number < from + count; number++) {
    offer(visitor, number, swarm);
    visitor.input({ type: "connected", peer: peerNo(number) });
  }
}

/** A viewer that knows the hashes of all files, and has dialled the seeder in this swarm. */
function viewerOf(seeder: Visitor, swarm: ContentId) {
  const viewer = new Visitor(2);
  const title = viewer.opensTitle(swarm);
  viewer.learns(title, OLD, OLDER, NEW, SCRIPT);
  connect(seeder, viewer, swarm);
  const talk = () => exchange([seeder, viewer], 12);
  talk();
  const offered = () => title.files.filter((one) => viewer.copies(title, one) > 0);
  return { viewer, title, talk, offered };
}

test("an unannounced track goes to a peer that plays it, and is announced once the page plays it too", () => {
  const seeder = online(1);
  seeder.adopts(hasWatched(seeder, WATCHED), OLD);
  seeder.adopts(hasWatched(seeder, EARLIER, true), OLDER);
  const { viewer, title, talk, offered } = viewerOf(seeder, WATCHED);
  assert.deepEqual(offered(), [OLD]);
  viewer.input({ type: "meet", content: title.content, swarms: [WATCHED, EARLIER] });
  talk();
  assert.deepEqual([offered(), announces(seeder.effects, EARLIER)], [[OLD, OLDER], []]);
  seeder.opensTitle(EARLIER);
  assert.ok(announces(seeder.effects, EARLIER)[0]?.want);
});

test("a peer whose dial outlasts a played track's swarm is no guest", () => {
  const page = online(1);
  const title = page.opensTitle(EARLIER);
  page.adopts(title, NEW);
  offer(page, 2, EARLIER);
  page.input({ type: "meet", content: title.content, swarms: [PLAYED] });
  assert.deepEqual(viewerOf(page, EARLIER).offered(), [NEW]);
});

test("a watched title is announced with its position at the tracker's interval, and nobody is dialled for it", () => {
  const seeder = online(1, { announceAloneMs: 5000 });
  hasWatched(seeder, WATCHED);
  lists(seeder, WATCHED, 10, 11);
  const guest = new Visitor(2);
  guest.opensTitle(WATCHED);
  connect(seeder, guest, WATCHED);
  exchange([seeder, guest], 4);
  seeder.input({ type: "disconnected", peer: guest.id });
  seeder.accepts(peerNo(3), PLAYED);
  seeder.input({ type: "disconnected", peer: peerNo(3) });
  seeder.wait(119_000);
  assert.deepEqual(
    of(seeder.effects, "announce").map(({ want, free, playing, watched, isMeeting }) => ({
      want,
      free,
      playing,
      watched,
      isMeeting,
    })),
    [{ want: 0, free: 6, playing, watched: true, isMeeting: undefined }],
  );
  assert.equal(announces(seeder.wait(1000), WATCHED).length, 1);
  assert.deepEqual(of(seeder.effects, "dial"), []);
});

test("a title that is played again requests peers immediately, and dials them", () => {
  const seeder = online(1);
  hasWatched(seeder, WATCHED);
  lists(seeder, WATCHED);
  seeder.opensTitle(WATCHED);
  assert.ok(announces(seeder.effects, WATCHED)[1]?.want);
  assert.equal(of(lists(seeder, WATCHED, 10), "dial").length, 1);
});

test("an accepted offer is a peer for its watched title alone, and no segment of the played one waits for it", () => {
  const seeder = online(1);
  const [played, { content }] = [seeder.opensTitle(PLAYED), hasWatched(seeder, WATCHED)];
  hasWatched(seeder, EARLIER);
  lists(seeder, PLAYED);
  assert.deepEqual(
    of(offer(seeder, 2, WATCHED), "event").map(({ event }) => event),
    [{ type: "has-peers", content, hasPeers: true }],
  );
  seeder.input({ type: "connected", peer: peerNo(2) });
  seeder.learns(played, NEW);
  assert.equal(of(seeder.requests(played, NEW, true), "fetch-origin").length, 1);
});

test("a viewer of a watched title downloads it, and learns of no other content", () => {
  const seeder = returning();
  const { viewer, title, talk, offered } = viewerOf(seeder, WATCHED);
  assert.deepEqual(offered(), [OLD]);
  for (const one of title.files) viewer.requests(title, one, true);
  talk();
  assert.deepEqual(
    title.files.filter((one) => viewer.has(title, one)),
    [OLD],
  );
  // The swarm, and the title's stand-in.
  assert.deepEqual(
    sent(seeder.effects, "proofs").map(({ proofs }) => proofs.length),
    [2],
  );
  const frame = { type: "chain", handle: 0, request: 0, data: new Uint8Array(1) } as const;
  assert.deepEqual(sent(seeder.input({ type: "send", peer: viewer.id, frame }), "chain"), []);
});

test("a viewer of the played title learns of no watched one, even while that is being added", () => {
  const seeder = returning();
  const { talk, offered } = viewerOf(seeder, PLAYED);
  hasWatched(seeder, contentNo(104));
  talk();
  assert.deepEqual(offered(), [NEW, SCRIPT]);
  assert.deepEqual(
    sent(seeder.effects, "proofs").map(({ proofs }) => proofs.length),
    [3],
  );
});

test("a peer is admitted to each further title whose swarm it proves", () => {
  const seeder = returning();
  const { viewer, title, talk, offered } = viewerOf(seeder, WATCHED);
  viewer.input({ type: "meet", content: title.content, swarms: [EARLIER] });
  talk();
  assert.deepEqual(offered(), [OLD, OLDER]);
  viewer.input({ type: "meet", content: title.content, swarms: [PLAYED] });
  talk();
  assert.deepEqual(offered(), [OLD, OLDER, NEW]);
  assert.equal(sent(seeder.effects, "proofs").at(-1)?.proofs.length, 6);
});

test("guests get half of the connections, which is announced, and an idle one makes room for another", () => {
  const seeder = returning();
  lists(seeder, WATCHED);
  fill(seeder, WATCHED, 10, 6);
  assert.equal(of(offer(seeder, 20, EARLIER), "refuse").length, 1);
  const free = (ms: number) => announces(seeder.wait(ms), WATCHED).map((one) => one.free);
  assert.deepEqual(free(10_000), [0]);
  assert.equal(of(offer(seeder, 21, PLAYED), "accept").length, 1);
  assert.deepEqual(free(15_000), [1]);
  const effects = offer(seeder, 22, EARLIER);
  assert.deepEqual([of(effects, "disconnect").length, of(effects, "accept").length], [1, 1]);
});

test("guests make room for the played title's peers, and take no slot from them", () => {
  const seeder = returning();
  fill(seeder, WATCHED, 10, 2);
  fill(seeder, PLAYED, 20, 12);
  assert.deepEqual(
    of(seeder.effects, "disconnect").map(({ peer }) => peer),
    [peerNo(10), peerNo(11)],
  );
  assert.equal(of(offer(seeder, 40, WATCHED), "refuse").length, 1);
});

test("the played title dials as many peers beside guests as without them", () => {
  const seeder = returning();
  fill(seeder, WATCHED, 10, 6);
  assert.equal(of(lists(seeder, PLAYED, 20, 21, 22, 23, 24, 25), "dial").length, 6);
});
