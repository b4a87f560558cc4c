import assert from "node:assert/strict";
import { test } from "node:test";
import { OPEN_POLICY } from "@rivulet/sdk/protocol";
import { GroupStage, idsOf, readGroups } from "../../../support/signaling/group-stage.ts";
import { content, messageOf } from "../../../support/signaling/stage.ts";

const TABLE = {
  hq: { networks: ["10.0.0.0/8", "2001:db8::/32"] },
  vpn: { networks: ["10.8.0.0/16"], mode: "off" },
  wifi: { networks: ["10.9.0.0/16"], mode: "download-only", downloadFrom: "hq" },
  hall: { networks: ["203.0.113.7"], mode: "download-only" },
};
const HOME = "198.51.100.1";

test("a claim comes before the table, and a named group is closed from its first member, whatever it announces", () => {
  const stage = new GroupStage(TABLE);
  const [outsider, desk, floor] = [
    stage.at(HOME),
    stage.at("10.0.0.1"),
    stage.at("10.0.0.2", "page", "floor-2"),
  ];
  for (const viewer of [outsider, desk, floor]) assert.deepEqual(stage.listedTo(viewer, { alone: true }), []);
  const colleagues = [stage.at("2001:db8:1:2::/64"), stage.at(HOME, "page", "hq")];
  const { peers, members, siteGroup } = stage.announce(desk);
  assert.deepEqual([idsOf(peers), members, siteGroup], [idsOf(colleagues), 3, "hq"]);
  assert.equal(stage.relays(floor, desk), false);
});

test("rooms cross groups, also those that are off", () => {
  const stage = new GroupStage(TABLE);
  const [outsider, room] = [stage.at(HOME), stage.at("10.8.0.1", "room")];
  assert.deepEqual(stage.listedTo(outsider), [room.peer]);
});

test("a group that is off tells its pages why, and keeps them from each other", () => {
  const stage = new GroupStage(TABLE);
  assert.deepEqual(stage.at("10.8.0.1").policy, { ...OPEN_POLICY, mode: "off", bySiteGroup: "mode" });
  const [ann, bob] = [stage.at("10.8.0.2"), stage.at("10.8.0.3")];
  assert.deepEqual([stage.listedTo(ann), stage.relays(ann, bob)], [[], false]);
});

test("a group that only downloads meets its seeder, or the group that it names", () => {
  const stage = new GroupStage(TABLE);
  const [desk, seeder] = [stage.at("10.0.0.1"), stage.at("203.0.113.7", "seeder")];
  const [phone, guest] = [stage.at("10.9.0.1"), stage.at("203.0.113.7")];
  assert.deepEqual(phone.policy, { ...OPEN_POLICY, uploads: false, bySiteGroup: "uploads" });
  assert.deepEqual([stage.listedTo(phone), stage.listedTo(guest)], [[desk.peer], [seeder.peer]]);
});

test("a group never lifts the site's policy", () => {
  const stage = new GroupStage(TABLE);
  stage.policies.setPolicies({ "*": { mode: "off", uploads: false } });
  for (const address of ["10.0.0.1", "10.8.0.1", "10.9.0.1"])
    assert.deepEqual(stage.at(address).policy, { ...OPEN_POLICY, mode: "off", uploads: false });
});

test("a new table's mode reaches open pages immediately, and its networks with their next announce", () => {
  const stage = new GroupStage();
  const [ann, bob, eve] = [stage.at("10.8.0.1"), stage.at("10.0.0.1"), stage.at(HOME)];
  stage.siteGroups.use(readGroups(TABLE));
  const [pushed] = stage.pushedTo(ann);
  assert.equal(pushed?.type === "policy" && pushed.policy.mode, "off");
  assert.equal(stage.announce(bob).siteGroup, "hq");
  stage.siteGroups.use([]);
  assert.deepEqual(stage.listedTo(bob), [eve.peer]);
  for (const { connection } of [ann, bob]) stage.send(connection, { type: "leave", content });
  const response = messageOf(stage.join(eve.connection).at(-1));
  assert.equal(response?.type === "peers" && response.members, 1);
});
