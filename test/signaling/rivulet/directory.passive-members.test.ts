import assert from "node:assert/strict";
import { test } from "node:test";
import { type AnnounceMessage, minute, seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { Directory, type DirectoryLimits } from "#signaling/rivulet/directory.ts";
import { randomPeers } from "#signaling/rivulet/peer-selection.ts";
import { GroupStage, idsOf } from "../../support/signaling/group-stage.ts";
import { contentNo, identity } from "../../support/signaling/identities.ts";
import { summarize } from "../../support/signaling/stage.ts";

const [OFFICE, HOME] = ["203.0.113.1", "198.51.100.1"];
const WATCHED = { want: 0, file: true, watched: true };
const PLAYED = { want: 8, free: 8, file: true };

/** All peers are at one address. `code` is undefined for an announce that is accepted. */
function directory(limits: Partial<DirectoryLimits> = {}) {
  const inner = new Directory({ ...DEFAULTS, ...limits }, randomPeers(seededRandom(1)));
  const code = (n: number, content: number, fields: Partial<AnnounceMessage>) => {
    const who = { peer: identity(n).peer, address: OFFICE, group: "", isSuperPeer: false };
    const result = inner.announce(
      who,
      { content: contentNo(content), want: 8, complete: false, ...fields },
      0,
    );
    return result.outcome === "refused" ? result.code : undefined;
  };
  const counts = () => [inner.swarms, inner.members, inner.passive.swarms, inner.passive.members];
  return { inner, code, counts };
}

test("a member is passive while it announces a watched title and wants nobody", () => {
  const rows: [Partial<AnnounceMessage>[], boolean][] = [
    [[WATCHED], true],
    [[WATCHED, { ...WATCHED, free: 0 }], true],
    [[PLAYED, WATCHED], true],
    [[WATCHED, PLAYED, { ...PLAYED, want: 0 }], false],
    [[{ ...PLAYED, want: 0 }], false],
    [[{ ...WATCHED, want: 1 }], false],
  ];
  for (const [announces, isPassive] of rows) {
    const { inner, code, counts } = directory();
    for (const fields of announces) code(1, 0, fields);
    assert.deepEqual(counts(), isPassive ? [0, 0, 1, 1] : [1, 1, 0, 0], JSON.stringify(announces));
    inner.forget(identity(1).peer);
    assert.deepEqual([counts(), inner.swarm(contentNo(0))], [[0, 0, 0, 0], undefined]);
  }
});

for (const limit of ["maxRooms", "maxRoomsPerAddress", "maxRoomsPerPeer"])
  test(`passive members have a ${limit} of their own, and take nothing of that for titles and manifests`, () => {
    const { inner, code } = directory({ [limit]: 4 });
    const accepted = (first: number, fields: Partial<AnnounceMessage>) =>
      [0, 1, 2, 3, 4].filter((at) => code(1, first + at, fields) === undefined).length;
    assert.deepEqual([accepted(10, WATCHED), accepted(20, PLAYED), accepted(30, {})], [4, 2, 2]);
    inner.leave(identity(1).peer, contentNo(10));
    assert.equal(accepted(40, WATCHED), 1);
  });

test("a swarm that is full of passive members takes viewers, and one that is refused as a viewer is out", () => {
  const { inner, code, counts } = directory({ maxMembersPerRoom: 2 });
  const codes = (peers: number[], fields: Partial<AnnounceMessage>) => peers.map((n) => code(n, 0, fields));
  assert.deepEqual(codes([1, 2, 3], WATCHED), [undefined, undefined, "room-full"]);
  assert.deepEqual(codes([4, 5, 1], PLAYED), [undefined, undefined, "room-full"]);
  assert.deepEqual([inner.member(identity(1).peer, contentNo(0)), counts()], [undefined, [1, 2, 1, 1]]);
});

test("a viewer who waits alone is sent the first passive member, once", () => {
  const stage = new GroupStage();
  const viewer = stage.at(HOME);
  const holder = stage.at(OFFICE, "page", undefined, WATCHED);
  const pushed = () => stage.pushedTo(viewer).map((one) => one.type === "peers" && idsOf(one.peers));
  assert.deepEqual(pushed(), [[holder.peer]]);
  assert.ok(stage.relays(viewer, holder));
  stage.announce(holder, WATCHED);
  assert.deepEqual(pushed(), []);
});

test("passive members form no group at their address, and are drawn into none", () => {
  const stage = new GroupStage();
  const holders = Array.from({ length: 5 }, () => stage.at(OFFICE, "page", undefined, WATCHED));
  const viewers = stage.several(4, OFFICE);
  const outsider = stage.at(HOME);
  assert.deepEqual(stage.listedTo(outsider), idsOf([...holders, ...viewers]));
  stage.at(OFFICE);
  assert.deepEqual(stage.listedTo(outsider), idsOf(holders));
});

test("the group of a title that a viewer only holds does not keep that viewer in it", () => {
  const stage = new GroupStage();
  const viewer = stage.at(OFFICE);
  const colleagues = stage.several(4, OFFICE);
  const other = { content: contentNo(2) };
  stage.announce(viewer, { ...other, ...WATCHED });
  for (let n = 0; n < 5; n++) stage.at(OFFICE, "page", undefined, other);
  for (const { connection } of colleagues) stage.disconnect(connection);
  assert.equal(stage.announce(viewer).siteGroup, undefined);
});

test("passive members do not count for `minViewers`, and hear that it is reached only when they are dialled", () => {
  const stage = new GroupStage();
  stage.policies.setPolicies({ "*": { minViewers: 2 } });
  const viewer = stage.at(HOME);
  const [holder, second] = [1, 2].map(() => stage.at(OFFICE, "page", undefined, WATCHED));
  assert.ok(holder && second);
  const { peers, members } = stage.announce(viewer);
  assert.deepEqual([peers, members, stage.relays(viewer, holder)], [[], 1, false]);

  const step = () => summarize(stage.rivulet.enforcer.step());
  step();
  stage.announce(second, PLAYED);
  assert.deepEqual(step(), [`${viewer.connection} peers`]);
  assert.deepEqual(summarize(stage.introduce(viewer.connection, holder)), [
    `${holder.connection} peers`,
    `${holder.connection} introduce`,
  ]);

  stage.announce(second, WATCHED);
  stage.now += minute;
  assert.deepEqual(step(), [`${viewer.connection} peers`]);
  assert.ok(!stage.relays(viewer, holder));
});
