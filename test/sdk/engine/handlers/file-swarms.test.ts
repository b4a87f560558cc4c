import assert from "node:assert/strict";
import { test } from "node:test";
import type { ContentId } from "#sdk/base/ids.ts";
import { emptyBitfield } from "#sdk/content/bitfield.ts";
import type { Resource } from "#sdk/content/manifest.ts";
import { fileSwarmId } from "#sdk/protocol/knowledge.ts";
import { liveContent } from "#test/simulator/sim-content.ts";
import { deployment, file, sha256, Visitor } from "#test/support/engine/deployments.ts";
import { of, peerNo } from "#test/support/engine/stage.ts";

const FILES = Array.from({ length: 100 }, (_, at) => file(`file ${at}`, 20 + at));
const SITE = deployment(...FILES);
const [SMALLEST, LARGEST] = [FILES[0], FILES.at(-1)] as [Resource, Resource];

const swarmOf = (one: Resource) => fileSwarmId(sha256, "example.org", one);

/** The file swarms that it is in. Checks that there were never more than eight. */
function joined({ effects }: Visitor): ContentId[] {
  const swarms = new Set<ContentId>();
  for (const effect of effects) {
    if (effect.type === "announce" && effect.file) swarms.add(effect.content);
    if (effect.type === "leave") swarms.delete(effect.content);
    assert.ok(swarms.size <= 8);
  }
  return [...swarms];
}

function visitorOf(site = SITE, stored: Resource[] = [], host?: string): Visitor {
  const visitor = new Visitor(1);
  visitor.input({ type: "tracker", tracker: { state: "up" } });
  visitor.loads(site, stored, host);
  return visitor;
}

function lists(visitor: Visitor, content: ContentId, ...numbers: number[]) {
  const candidates = numbers.map((number) => ({ peer: peerNo(number), complete: false }));
  return visitor.input({ type: "candidates", content, candidates, intervalMs: 120_000 });
}

test("the manifest is announced first, then eight file swarms that do not depend on paths or order", () => {
  const visitor = visitorOf();
  const [first, ...others] = of(visitor.effects, "announce");
  assert.deepEqual([first?.content, first?.file, others.length], [SITE.content, undefined, 8]);
  const moved = FILES.map((one) => ({ ...one, path: `v2/${one.path}` })).reverse();
  assert.deepEqual(joined(visitorOf(deployment(...moved))), joined(visitor));
  assert.ok(joined(visitor).includes(swarmOf(LARGEST)));
});

test("two deployments meet although their ten largest files differ, and two hosts do not", () => {
  const ours = joined(visitorOf());
  const bundles = Array.from({ length: 10 }, (_, at) => file(`bundle ${at}`, 500));
  assert.ok(joined(visitorOf(deployment(...bundles, ...FILES))).some((id) => ours.includes(id)));
  assert.ok(!joined(visitorOf(SITE, [], "example.com")).some((id) => ours.includes(id)));
});

test("a large file's swarm is joined by who wants it, has stored it or finds it, but not for a player's segment", () => {
  const [wanting, finding, playing] = [visitorOf(), visitorOf(), visitorOf()];
  wanting.requests(SITE, SMALLEST);
  finding.input({ type: "found", content: SITE.content, piece: 0 });
  playing.requests(SITE, SMALLEST, true);
  assert.deepEqual(
    [wanting, visitorOf(SITE, [SMALLEST]), finding, playing].map((one) =>
      joined(one).includes(swarmOf(SMALLEST)),
    ),
    [true, true, true, false],
  );
});

test("a holder asks for peers once, and is then listed as the file's seeder", () => {
  const visitor = visitorOf(SITE, [LARGEST]);
  lists(visitor, swarmOf(LARGEST));
  visitor.wait(5000);
  const announces = of(visitor.effects, "announce").filter(({ content }) => content === swarmOf(LARGEST));
  assert.deepEqual(
    announces.map(({ want, complete }) => [want > 0, complete]),
    [
      [true, false],
      [false, true],
    ],
  );
});

test("many files and manifests share eight swarms, which change slowly and are left with their manifests", () => {
  const visitor = visitorOf();
  const parts = Array.from({ length: 20 }, (_, at) => deployment(file(`part ${at}`, 30)));
  for (const part of parts) visitor.loads(part);
  for (const one of FILES) visitor.requests(SITE, one);
  visitor.wait(3000);
  assert.equal(joined(visitor).length, 8);
  assert.ok(of(visitor.effects, "announce").filter(({ file }) => file).length <= 3 * 8);
  for (const { content } of [SITE, ...parts]) visitor.input({ type: "content-removed", content });
  assert.deepEqual(joined(visitor), []);
});

test("live streams, contents without a host and tiny files have no file swarm", () => {
  const visitor = visitorOf(deployment(file("tiny", 0.25)));
  const live = liveContent(1);
  live.publish(100);
  visitor.input({ type: "content-added", ...live, have: emptyBitfield(live.geometry), host: "example.org" });
  visitor.add(SITE);
  visitor.requests(SITE, LARGEST);
  assert.deepEqual(joined(visitor), []);
});

test("a request waits for the responses to the first announces, but not for a swarm that it has caused to be joined", () => {
  const visitor = visitorOf();
  const anchors = joined(visitor);
  visitor.wait(10);
  visitor.requests(SITE, SMALLEST);
  for (const id of [SITE.content, ...anchors.filter((one) => joined(visitor).includes(one))]) {
    assert.deepEqual(of(visitor.effects, "fetch-origin"), []);
    lists(visitor, id);
  }
  assert.ok(anchors.indexOf(swarmOf(SMALLEST)) < 0 && joined(visitor).includes(swarmOf(SMALLEST)));
  assert.ok(of(visitor.effects, "fetch-origin").length > 0);
});

test("peers of the same manifest are dialled first, and those of file swarms only in the slots that are left", () => {
  for (const [ofManifest, ofFiles] of [
    [0, 6],
    [4, 2],
    [6, 0],
  ] as const) {
    const visitor = visitorOf();
    for (const [at, id] of joined(visitor).entries()) lists(visitor, id, 100 + 2 * at, 101 + 2 * at);
    lists(visitor, SITE.content, ...Array.from({ length: ofManifest }, (_, at) => 10 + at));
    for (const { peer } of of(visitor.effects, "dial")) visitor.input({ type: "connected", peer });
    const isOfManifest = of(visitor.effects, "dial").map(({ content }) => content === SITE.content);
    assert.deepEqual(isOfManifest, [...Array(ofManifest).fill(true), ...Array(ofFiles).fill(false)]);
  }
});

test("peers of file swarms get half of the connections, and the manifest's own the rest", () => {
  const visitor = visitorOf();
  for (let at = 0; at < 20; at++)
    visitor.input({ type: "offered", peer: peerNo(10 + at), content: swarmOf(LARGEST) });
  assert.equal(of(visitor.effects, "accept").length, 6);
  assert.equal(
    of(visitor.input({ type: "offered", peer: peerNo(50), content: SITE.content }), "accept").length,
    1,
  );
});
