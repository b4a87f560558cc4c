import assert from "node:assert/strict";
import { test } from "node:test";
import { type PeerId, seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { NO_CLUSTER } from "#signaling/ports.ts";
import { Directory } from "#signaling/rivulet/directory.ts";
import { randomPeers } from "#signaling/rivulet/peer-selection.ts";
import {
  PASSIVE_SAMPLE_SIZE,
  SAMPLE_SIZE,
  SEEDER_SAMPLE_SIZE,
} from "#signaling/rivulet/replicated-sample.ts";
import { contentNo, identity } from "../../support/signaling/identities.ts";

const content = contentNo(1);
const peer = (n: number) => identity(n).peer;
const range = (first: number, count: number) => Array.from({ length: count }, (_, at) => first + at);

type Announcer = Partial<Parameters<Directory["announce"]>[0]>;

/** One process, whose changes reach `other` immediately. */
class Process {
  readonly directory: Directory;
  other: Process | undefined;
  published = 0;

  constructor(id: string, maxMembersPerRoom: number) {
    this.directory = new Directory({ ...DEFAULTS, maxMembersPerRoom }, randomPeers(seededRandom(1)), {
      ...NO_CLUSTER,
      put: (_, __, entry) => {
        this.published += 1;
        this.other?.directory.putElsewhere(id, content, { entry, now: 0 });
      },
      gone: (_, gone) => {
        this.published += 1;
        this.other?.directory.goneElsewhere(id, content, gone);
      },
    });
  }

  announce(n: number, given: Announcer = {}, free = 1) {
    const who = { peer: peer(n), address: `address ${n}`, group: "", isSuperPeer: false, ...given };
    const result = this.directory.announce(who, { content, want: 50, complete: false, free }, 0);
    assert.equal(result.outcome, "listed");
    return { members: result.members, peers: result.peers.map((listed): PeerId => listed.peer) };
  }

  hold(n: number, given: Announcer = {}): void {
    const who = { peer: peer(n), address: `address ${n}`, group: "", isSuperPeer: false, ...given };
    this.directory.announce(who, { content, want: 0, complete: false, file: true, watched: true }, 0);
  }

  knows(n: number): boolean {
    return this.directory.member(peer(n), content) !== undefined;
  }
}

const [FAR, LATE] = [9000, 500];

/** `near` has a full sample, from 1 on. `far` has the member `FAR`. */
function pair(crowd: Announcer = {}, maxMembersPerRoom = 1000) {
  const [near, far] = [new Process("near", maxMembersPerRoom), new Process("far", maxMembersPerRoom)];
  [near.other, far.other] = [far, near];
  far.announce(FAR, {}, 2);
  for (const n of range(1, SAMPLE_SIZE)) near.announce(n, crowd);
  far.announce(FAR);
  return { near, far };
}

test("members beyond the sample cost other processes nothing, whether they join, change or leave", () => {
  const { near, far } = pair();
  const before = near.published;
  near.announce(LATE);
  near.announce(LATE, {}, 5);
  assert.equal(near.directory.entries(content, 0).length, SAMPLE_SIZE);
  near.directory.leave(peer(LATE), content);
  assert.equal(near.published, before);
  assert.equal(far.announce(FAR).members, SAMPLE_SIZE + 1);
});

test("only the sample is sent members of other processes", () => {
  const { near } = pair();
  const listed = (n: number) => range(0, 20).flatMap(() => near.announce(n).peers);
  assert.equal(listed(LATE).length, 20 * 50);
  assert.ok(!listed(LATE).includes(peer(FAR)));
  assert.ok(listed(1).includes(peer(FAR)) && listed(1).includes(peer(LATE)));
});

test("a member that announces takes the place of one that has left the sample", () => {
  const { near, far } = pair();
  for (const n of [LATE, LATE + 1]) near.announce(n);
  near.directory.leave(peer(1), content);
  for (const n of [LATE, LATE + 1]) near.announce(n);
  assert.deepEqual([far.knows(1), far.knows(LATE), far.knows(LATE + 1)], [false, true, false]);
});

test("site groups, super peers and peers that move here are replicated beyond the sample", () => {
  const { near, far } = pair();
  near.announce(LATE, { siteGroup: "berlin" });
  assert.deepEqual(far.announce(FAR + 1, { siteGroup: "berlin" }).peers, [peer(LATE)]);
  near.announce(LATE + 1, { isSuperPeer: true });
  assert.ok(far.knows(LATE + 1));
  const before = near.published;
  near.announce(FAR);
  assert.equal(near.published, before + 1);
});

test("seeders have a small sample of their own", () => {
  const { near, far } = pair();
  const seeders = range(LATE, SEEDER_SAMPLE_SIZE + 1);
  for (const n of seeders) near.announce(n, { isSeeder: true });
  assert.deepEqual(
    seeders.filter((n) => far.knows(n)),
    seeders.slice(0, -1),
  );
});

test("passive members have a small sample of their own, and leave the viewers theirs", () => {
  const { near, far } = pair();
  const holders = range(LATE, SAMPLE_SIZE);
  for (const n of holders) near.hold(n);
  assert.deepEqual(
    holders.filter((n) => far.knows(n)),
    holders.slice(0, PASSIVE_SAMPLE_SIZE),
  );
  near.directory.leave(peer(1), content);
  near.announce(1);
  assert.ok(far.knows(1));
});

test("passive members at another process take no room of its viewers, and count for `minViewers` once they play", () => {
  const [near, far] = [new Process("near", 2), new Process("far", 2)];
  near.other = far;
  const page = { gate: { site: "a", minViewers: 3, isBarred: false } };
  far.announce(FAR, page);
  for (const n of [1, 2]) near.hold(n, page);
  near.announce(3, page);
  assert.deepEqual(far.announce(FAR, page), { members: 2, peers: [] });
  const who = { peer: peer(1), address: "address 1", group: "", isSuperPeer: false, ...page };
  near.directory.announce(who, { content, want: 4, complete: false, file: true }, 0);
  assert.equal(far.announce(FAR, page).peers.length, 3);
});

test("an office that one process recognizes by its address is joined by its viewers at the others", () => {
  const { near, far } = pair();
  for (const n of range(FAR + 1, SAMPLE_SIZE)) far.announce(n);
  const office = { address: "203.0.113.1" };
  far.announce(FAR - 1, office);
  for (const n of range(LATE, DEFAULTS.minAddressGroup)) near.announce(n, office);
  assert.ok(near.announce(LATE, office).peers.includes(peer(FAR - 1)));
});

test("neither a site group nor pages that a policy bars use up the sample", () => {
  for (const crowd of [{ siteGroup: "berlin" }, { gate: { site: "a", minViewers: 0, isBarred: true } }])
    assert.deepEqual(pair(crowd).near.announce(LATE).peers, [peer(FAR)]);
});

test("a minViewers above the sample's size is reached by the pages of all processes together", () => {
  const page = { gate: { site: "a", minViewers: SAMPLE_SIZE + 11, isBarred: false } };
  const { near, far } = pair(page);
  for (const n of range(LATE, 9)) near.announce(n, page);
  assert.equal(far.announce(FAR, page).peers.length, 0);
  near.announce(LATE + 9, page);
  assert.equal(far.announce(FAR, page).peers.length, 50);
});

test("a swarm that is full at one process takes members at another", () => {
  const { far } = pair({}, SAMPLE_SIZE);
  assert.equal(far.announce(FAR + 1).members, SAMPLE_SIZE + 2);
});
