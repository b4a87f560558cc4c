import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { fileFinder } from "#sdk/serverless/files.ts";
import { SimNetwork, type SimPeer } from "./world.ts";

const namesOf = (requester: SimPeer, words: string, most?: number) =>
  requester.search(words, most)?.map(({ name }) => name);

function stage(...folders: readonly (readonly string[])[]) {
  const world = new SimNetwork();
  const [requester, ...others] = [[], ...folders].map((files) => world.add({ files })) as [
    SimPeer,
    ...SimPeer[],
  ];
  world.run(2 * second);
  return { world, requester, others };
}

test("a name has all the words, whatever their order, case and accents, and comes once", () => {
  const names = ["Zürich/ALPS_2024.jpg", "Zu\u0308rich.txt", "富士山.png", "a+b (1).txt"];
  const { requester } = stage(names, names);
  assert.deepEqual(namesOf(requester, " alps  zurich"), [names[0]]);
  assert.deepEqual(namesOf(requester, "ZÜRICH"), names.slice(0, 2));
  assert.deepEqual(namesOf(requester, "富士"), [names[2]]);
  assert.deepEqual(namesOf(requester, "a+b ("), [names[3]]);
  for (const words of ["andes", " ", ".*"]) assert.deepEqual(namesOf(requester, words), []);
});

test("a name is found in any alphabet, also by letters that have no decomposition", () => {
  const names = { tromso: "Tromsø", STRASSE: "Straße", ΟΔΟΣ: "ΟΔΟΣΤΡΩΜΑ", かめら: "カメラ", łodz: "LÓDŹ" };
  const { requester } = stage(Object.values(names));
  for (const [words, name] of Object.entries(names)) assert.deepEqual(namesOf(requester, words), [name]);
});

test("in a small overlay a search reaches every node, guests and members alike", () => {
  const { world, requester } = stage(...Array.from({ length: 15 }, (_, index) => [`alps-${index}`]));
  assert.equal(namesOf(requester, "alps")?.length, 15);
  world.run(60 * second);
  assert.equal(namesOf(requester, "alps")?.length, 15);
  assert.equal(namesOf(requester, "alps", 4)?.length, 4);
});

test("a search ends when all have responded, or after three seconds if one has vanished", () => {
  const { requester, others } = stage(["alps"], []);
  const tookMs = (since = requester.now()) => {
    assert.deepEqual(namesOf(requester, "alps"), ["alps"]);
    return requester.now() - since;
  };
  assert.ok(tookMs() < second / 2);
  others[1]?.vanish();
  assert.equal(Math.floor(tookMs() / second), 3);
});

test("names that do not fit a frame are omitted, and close no connection", () => {
  const long = Array.from({ length: 40 }, (_, index) => `alps ${index}`.padEnd(1000, "x"));
  const { requester } = stage([`alps${"é".repeat(600)}`, ...long]);
  assert.deepEqual(namesOf(requester, "alps", 50), long.slice(0, 16));
});

test("results that do not match the query are dropped", () => {
  const { requester, others } = stage(["alps", "buy now"]);
  (others[0] as SimPeer).intercept = (frame) => void Object.assign(frame, { words: "buy" });
  assert.deepEqual(namesOf(requester, "alps"), []);
});

test("a hit's URLs have no query and no password", () => {
  const file = {
    name: "alps",
    sizeBytes: 1,
    url: "https://me:secret@a.example/alps?token=1#x",
    manifest: "/srv/m.json",
  };
  assert.deepEqual(fileFinder(() => [file])("alps", 1), [
    { ...file, url: "https://a.example/alps", manifest: undefined },
  ]);
});

test("a peer serves a burst of at most 20 queries", () => {
  const { world, requester, others } = stage(["alps"]);
  const [superPeer, { nodeId }] = [world.pick(world.superPeers), others[0] as SimPeer];
  let answers = 0;
  requester.intercept = (frame) => void (frame.type === "hits" && frame.hits.length > 0 && answers++);
  const query = {
    type: "query",
    handle: 0,
    to: nodeId,
    route: [],
    budget: 1,
    most: 1,
    words: "alps",
  } as const;
  for (let request = 1; request <= 100; request++)
    superPeer.send(nodeId, { ...query, request, path: [requester.nodeId, superPeer.nodeId] });
  world.run(second);
  assert.equal(answers, 20);
});

for (const nodes of [128, 129])
  test(`of ${nodes} other nodes, a search reaches 128`, () => {
    const world = new SimNetwork({ meterEvery: 1000 });
    // The super peer is one of them.
    const [requester] = Array.from({ length: nodes }, () => world.add());
    world.run(2 * second);
    const reached = new Set<SimPeer>();
    for (const peer of world.peers.values())
      peer.intercept = ({ type }) => void (type === "query" && reached.add(peer));
    requester?.search("alps");
    assert.equal(reached.size, 128);
  });
