import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import { fullTest } from "#test/support/full.ts";
import { crowd, DOWNLOAD, link, seeder, visitor } from "./scenarios.ts";
import { simContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { World } from "./world.ts";

const VIDEO = simContent(1, [20_000_000]);
const FILE = simContent(2, [4_000_000]);
const FAST = { link: link(50, 50) };
const LATE_DEADLINE = { firstByteMs: 600 * second, minBytesPerSecond: 1 };

/** How many of the hosts that are here can be reached from the first over open connections. */
function reached(world: World): number {
  const here = world.hosts.filter(({ hasLeft }) => !hasLeft);
  const seen = new Set(here.slice(0, 1));
  for (const host of seen) for (const other of host.connections.open) seen.add(other);
  return seen.size;
}

function degrees(hosts: readonly SimHost[]): number[] {
  return hosts.filter(({ hasLeft }) => !hasLeft).map((host) => host.connections.open.length);
}

const CROWD = 80;

fullTest(
  `in a swarm of ${CROWD} each peer has about ten connections, and the graph is connected`,
  (context) => {
    const world = new World({ seed: 1 });
    const gossip = { peers: 0, roster: 0, introduce: 0 };
    crowd(world, FILE, { count: CROWD, withinMs: 8 * second, deadline: DOWNLOAD });
    for (const host of world.hosts) {
      const send = host.connections.send.bind(host.connections);
      host.connections.send = (peer, frame) => {
        if (frame.type in gossip) gossip[frame.type as keyof typeof gossip]++;
        send(peer, frame);
      };
    }
    world.run(20 * second);
    const counts = degrees(world.hosts);
    const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
    const perSecond = Object.entries(gossip).map(
      ([type, count]) => `${type} ${(count / CROWD / 12).toFixed(2)}`,
    );
    context.diagnostic(
      `degree ${Math.min(...counts)} to ${Math.max(...counts)}, mean ${mean.toFixed(1)}; frames a second and host: ${perSecond.join(", ")}`,
    );
    assert.equal(reached(world), CROWD);
    assert.ok(Math.min(...counts) >= 3 && Math.max(...counts) <= 12 && mean >= 6 && mean <= 11);
    assert.ok((gossip.peers + gossip.roster) / CROWD / 12 <= 10);
  },
);

test("without a tracker, newcomers that know one peer discover the others through it, and all finish", () => {
  const world = new World({ seed: 2, tracker: { up: false } });
  const first = seeder(world, FILE, FAST);
  world.run(second);
  const newcomers: SimHost[] = [];
  for (let i = 0; i < 16; i++) {
    world.queue.at((2 + i) * second, () => {
      const host = world.join(FAST);
      host.add(FILE);
      newcomers.push(host);
      host.connections.bootstrap(first.peer, FILE.content);
      world.queue.after(second, () => host.want(FILE, { deadline: LATE_DEADLINE }));
    });
  }
  world.run(19 * second);
  world.settle(120 * second);
  for (const { consumers } of newcomers) assert.ok(consumers[0]?.doneAt !== undefined);
  // Newcomers that find no free slot at that peer use the origin meanwhile.
  assert.ok(world.copies(FILE) <= 2, `${world.copies(FILE)}`);
  world.run(40 * second);
  assert.equal(reached(world), 17, `${degrees(world.hosts)}`);
  assert.ok(
    newcomers.filter((host) => host.connections.open.length >= 3).length >= 12,
    `${degrees(newcomers)}`,
  );
});

fullTest("a swarm whose tracker vanishes heals from its passive views", () => {
  const world = new World({ seed: 3 });
  const { content } = VIDEO;
  const [count, leavers] = [24, 8];
  crowd(world, VIDEO, { count, withinMs: 4 * second, deadline: LATE_DEADLINE });
  world.run(8 * second);
  world.tracker.vanish();
  for (const host of world.hosts.slice(0, leavers)) world.leave(host);
  // Later some have the whole video, and need no peers.
  world.run(20 * second);
  assert.equal(reached(world), count - leavers);
  for (const host of world.hosts.slice(leavers)) {
    if (host.engine.have(content)?.complete) continue;
    assert.ok(host.connections.open.length >= 4, `${degrees(world.hosts)}`);
  }
});

fullTest("a full peer admits a newcomer, and the evicted peer does not stay isolated", () => {
  const world = new World({ seed: 4 });
  const engine = { maxConnections: 6, targetConnections: 4 };
  const tight = 10;
  crowd(world, VIDEO, { count: 2 * tight, withinMs: 2 * second, deadline: LATE_DEADLINE });
  for (let i = 0; i < tight; i++) visitor(world, VIDEO, { engine, deadline: LATE_DEADLINE });
  world.run(15 * second);
  const { host } = visitor(world, VIDEO, { engine, deadline: LATE_DEADLINE });
  const at = world.queue.now;
  while (host.connections.open.length === 0 && world.queue.now < at + 5 * second)
    world.run(world.queue.now + 50);
  assert.ok(world.queue.now < at + 2 * second, "well before a dial's timeout");
  world.run(world.queue.now + 20 * second);
  assert.ok(Math.min(...degrees(world.hosts)) >= 1);
});

fullTest("all peers of a swarm agree on the origin fetchers", (context) => {
  const world = new World({ seed: 5 });
  crowd(world, VIDEO, { count: 60, withinMs: 4 * second, deadline: LATE_DEADLINE });
  world.run(14 * second);
  const lists = world.hosts.map((host) => host.engine.rosterOf(VIDEO.content, world.queue.now));
  const shared = lists.flatMap((list) =>
    lists.map((other) => list.filter((peer) => other.includes(peer)).length),
  );
  const mean = shared.reduce((sum, count) => sum + count, 0) / shared.length;
  context.diagnostic(`two lists of 16 share ${mean.toFixed(2)} on average, ${Math.min(...shared)} at least`);
  assert.ok(lists.every(({ length }) => length >= 12));
  assert.ok(mean >= 14.5 && Math.min(...shared) >= 12, `${mean}`);
});
