import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { Directory } from "#signaling/rivulet/directory.ts";
import { randomPeers } from "#signaling/rivulet/peer-selection.ts";
import { GroupStage, idsOf } from "../../../support/signaling/group-stage.ts";
import { contentNo, identity } from "../../../support/signaling/identities.ts";

const [OFFICE, HOME, ELSEWHERE] = ["203.0.113.1", "198.51.100.1", "198.51.100.2"];

test("a household meets everybody, and the fifth viewer at an address closes it in both directions", () => {
  const stage = new GroupStage();
  const [outsider, first] = [stage.at(HOME), stage.at(OFFICE)];
  const others = stage.several(3, OFFICE);
  assert.deepEqual(stage.listedTo(first), idsOf([outsider, ...others]));
  assert.ok(stage.relays(outsider, first));
  const fifth = stage.at(OFFICE);
  const [pushed] = stage.pushedTo(first);
  assert.ok(pushed?.type === "peers");
  assert.deepEqual(
    [idsOf(pushed.peers), pushed.members, pushed.siteGroup],
    [idsOf([...others, fifth]), 5, "@"],
  );
  const { peers, members, siteGroup } = stage.announce(outsider);
  assert.deepEqual([peers, members, siteGroup], [[], 1, undefined]);
  assert.deepEqual(
    [stage.relays(outsider, first), stage.relays(first, outsider), stage.relays(first, fifth)],
    [false, false, true],
  );
});

test("a grouped viewer is confined in all its swarms, and a group of two still takes newcomers", () => {
  const stage = new GroupStage();
  const [outsider, first] = [stage.at(HOME), stage.at(OFFICE)];
  const track = { content: contentNo(2), file: true };
  stage.announce(outsider, track);
  assert.deepEqual(stage.listedTo(first, track), [outsider.peer]);
  const [second, ...others] = stage.several(4, OFFICE);
  for (const { connection } of others) stage.disconnect(connection);
  assert.deepEqual(stage.listedTo(outsider, track), []);
  assert.deepEqual(stage.listedTo(stage.at(OFFICE)), idsOf([first, second ?? assert.fail()]));
});

test("a leftover viewer pulls no newcomer into its group, and leaves it with its next announce", () => {
  const stage = new GroupStage();
  const [outsider, leftover] = [stage.at(HOME), stage.at(OFFICE)];
  for (const { connection } of stage.several(4, OFFICE)) stage.disconnect(connection);
  const newcomer = stage.at(OFFICE);
  assert.deepEqual(stage.listedTo(newcomer), [outsider.peer]);
  assert.deepEqual(stage.listedTo(leftover), idsOf([outsider, newcomer]));
});

test("viewers that cannot upload form a group only with one that can", () => {
  const stage = new GroupStage();
  const outsider = stage.at(HOME);
  const phones = Array.from({ length: 6 }, () => stage.at(OFFICE, "page", undefined, { free: 0 }));
  for (const phone of phones) assert.deepEqual(stage.listedTo(phone, { free: 0 }), [outsider.peer]);
  const desktop = stage.at(OFFICE);
  for (const phone of phones) assert.deepEqual(stage.listedTo(phone, { free: 0 }), [desktop.peer]);
});

test("a viewer that reconnects after it left its group stays out, but a seeder that is alone joins", () => {
  const stage = new GroupStage();
  stage.several(5, OFFICE);
  const groupOf = (kind: "page" | "seeder") =>
    stage.announce(stage.at(OFFICE, kind, undefined, { alone: true, want: 0 })).siteGroup;
  assert.deepEqual([groupOf("page"), groupOf("seeder")], [undefined, "@"]);
});

test("a viewer that reaches nobody gets outside peers, and an address of mostly such viewers stays open", () => {
  const stage = new GroupStage();
  const outsider = stage.at(HOME);
  const strangers = stage.several(5, OFFICE);
  for (const stranger of strangers)
    assert.equal(stage.announce(stranger, { alone: true, want: 0 }).siteGroup, "@", "it wants nobody");
  for (const stranger of strangers)
    assert.ok(stage.listedTo(stranger, { alone: true }).includes(outsider.peer));
  const later = stage.several(5, OFFICE);
  assert.deepEqual(stage.listedTo(outsider), idsOf([...strangers, ...later]));
});

test("one viewer that reaches nobody does not open the office", () => {
  const stage = new GroupStage();
  const guest = stage.at(OFFICE);
  const staff = stage.several(4, OFFICE);
  assert.deepEqual(stage.listedTo(guest, { alone: true }), []);
  assert.deepEqual(stage.listedTo(stage.at(OFFICE)), idsOf(staff));
});

test("rooms, seeders by themselves and private addresses form no group; nor any with the option 0", () => {
  const rows = [
    [OFFICE, "room", 5],
    [OFFICE, "seeder", 5],
    ["127.0.0.1", "page", 5],
    ["172.20.0.1", "page", 5],
    ["100.64.0.1", "page", 5],
    ["100.127.255.1", "page", 5],
    ["169.254.1.1", "page", 5],
    ["fd00:0:0:1::/64", "page", 5],
    [OFFICE, "page", 0],
  ] as const;
  for (const [address, kind, minAddressGroup] of rows) {
    const stage = new GroupStage({}, { minAddressGroup });
    const clients = stage.several(6, address, kind);
    assert.deepEqual(stage.listedTo(stage.at(HOME)), idsOf(clients), `${kind} at ${address}`);
  }
});

test("a seeder at the address is listed first and as near, and serves others again when the viewers have left", () => {
  const stage = new GroupStage();
  const [outsider, seeder] = [stage.at(HOME), stage.at(OFFICE, "seeder")];
  const viewers = stage.several(60, OFFICE);
  for (const viewer of viewers) {
    const [first, ...rest] = stage.announce(viewer, { want: 4 }).peers;
    assert.deepEqual(first, { peer: seeder.peer, complete: false, near: true });
    assert.ok(rest.length === 3 && rest.every(({ near, peer }) => !near && peer !== seeder.peer));
  }
  assert.deepEqual(
    stage.announce(seeder, { want: 2 }).peers.map(({ near }) => near),
    [true, true],
  );
  assert.deepEqual(stage.listedTo(outsider), []);
  for (const { connection } of viewers) stage.disconnect(connection);
  assert.deepEqual(stage.listedTo(seeder), [outsider.peer]);
});

test("a small group in a large swarm is listed completely, and `minViewers` counts the whole audience", () => {
  const stage = new GroupStage();
  stage.policies.setPolicies({ "*": { minViewers: 20 } });
  for (let n = 0; n < 200; n++) stage.at(`192.0.2.${n}`);
  const colleagues = stage.several(9, ELSEWHERE);
  const { peers, members } = stage.announce(stage.at(ELSEWHERE));
  assert.deepEqual([idsOf(peers), members], [idsOf(colleagues), 20]);
});

test("only two seeders are first and near: a super peer, then the oldest, whoever announced last", () => {
  const directory = new Directory(DEFAULTS, randomPeers(seededRandom(1)));
  const nearTo = (n: number, now: number) => {
    const { peer } = identity(n);
    const who = { peer, address: OFFICE, group: "", siteGroup: "hq", isSeeder: n < 5, isSuperPeer: n === 4 };
    const result = directory.announce(who, { content: contentNo(1), want: 50, complete: false }, now);
    assert.equal(result.outcome, "listed");
    return result.peers.flatMap(({ peer, near }, at) => (near ? [[at, peer]] : []));
  };
  for (const [now, n] of [1, 2, 3, 4, 1].entries()) nearTo(n, now);
  assert.deepEqual(nearTo(5, 9), [
    [0, identity(4).peer],
    [1, identity(1).peer],
  ]);
  assert.deepEqual(
    nearTo(2, 9).map(([at]) => at),
    [0, 1],
  );
});
