import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { type Member, Room } from "#signaling/rivulet/room.ts";
import { identity } from "../../support/signaling/identities.ts";

/** Members 0 to 3, known by `since`: 2 and 3 are complete, and the odd ones are a group. */
function roomOfFour(): Room {
  const room = new Room("192.0.2.1");
  for (let n = 0; n < 4; n++) {
    const unsaid = { home: undefined, have: undefined, free: undefined, position: 0, positionInGroup: 0 };
    const group = n % 2 === 1 ? "odd" : "even";
    room.put({ peer: identity(n).peer, group, isSuperPeer: false, since: n, complete: n >= 2, ...unsaid });
  }
  return room;
}

function drawn(draw: (take: (member: Member) => boolean) => void, most = 9): number[] {
  const names: number[] = [];
  draw(({ since }) => names.push(since) < most);
  return names;
}

test("a draw names each member once, complete or not, and every order is as likely as any other", () => {
  const [room, random] = [roomOfFour(), seededRandom(7)];
  const orders = new Map<string, number>();
  for (let round = 0; round < 12_000; round++) {
    const order = drawn((take) => room.draw("all", random, take)).join("");
    orders.set(order, (orders.get(order) ?? 0) + 1);
  }
  assert.equal(orders.size, 24);
  for (const [order, count] of orders) assert.ok(Math.abs(count - 500) < 110, `${order}: ${count}`);
});

test("a draw keeps to the incomplete members or to a group, and ends when no more are taken", () => {
  const [room, random] = [roomOfFour(), seededRandom(7)];
  assert.deepEqual(drawn((take) => room.draw("incomplete", random, take)).sort(), [0, 1]);
  assert.deepEqual(drawn((take) => room.drawFrom("odd", random, take)).sort(), [1, 3]);
  assert.equal(drawn((take) => room.drawFrom("none", random, take)).length, 0);
  assert.equal(drawn((take) => room.draw("all", random, take), 3).length, 3);
  assert.equal(drawn((take) => room.drawFrom("odd", random, take), 1).length, 1);
});
