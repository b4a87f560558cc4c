import assert from "node:assert/strict";
import { it } from "node:test";
import { openRoomStage } from "../../support/pages/room-stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { blockPair, isConnected, markConnections } from "./support/room-pairs.ts";
import { enter, PATIENT, type Visitor } from "./support/room-visit.ts";

const MEMBERS = 10;
/** By the order of joining. The first two need a third to meet, and the last reaches fewer than half. */
const BLOCKED = ["0-1", "0-9", "1-9", "2-9", "3-9", "4-9", "2-5", "5-6", "7-8"];

/** Each with each other, in both directions. */
function pairsOf<One>(all: readonly One[]): { one: One; other: One; isBlocked: boolean }[] {
  return all
    .flatMap((one, a) =>
      all.map((other, b) => ({ one, other, isBlocked: BLOCKED.includes([a, b].sort().join("-")) })),
    )
    .filter(({ one, other }) => one !== other);
}

it("ten members of whose 45 pairs 9 cannot connect hear each other exactly once, to all and to one", async (t) => {
  const stage = await openRoomStage();
  t.after(() => stage.close());
  const pages = await Promise.all(Array.from({ length: MEMBERS }, () => stage.open()));
  await Promise.all(pages.map(markConnections));
  for (const { one, other, isBlocked } of pairsOf(pages)) if (isBlocked) await blockPair(one, other);
  const visitors: Visitor[] = [];
  for (const page of pages) visitors.push(await enter(page, visitors[0]?.link));
  const pairs = pairsOf(visitors);
  for (const { one, other, isBlocked } of pairs)
    await waitFor(one.members, {
      ...PATIENT,
      until: (members) => members.some(({ id, direct }) => id === other.id && direct !== isBlocked),
      otherwise: `${other.id} is not there ${isBlocked ? "through a neighbour" : "directly"}`,
    });

  // A copy from an earlier round has time to arrive during the later ones.
  const rounds = [1, 2, 3];
  for (const round of rounds) {
    await Promise.all([
      ...visitors.map((one) => one.say([round, one.id])),
      ...pairs.map(({ one, other }) => one.say([round, one.id, other.id], other.id)),
    ]);
    for (const one of visitors)
      await waitFor(async () => (await one.record()).messages.length, {
        ...PATIENT,
        until: (count) => count >= 2 * round * (MEMBERS - 1),
        otherwise: `Too few messages in round ${round}`,
      });
  }

  for (const { one, other, isBlocked } of pairs) {
    const { messages, joins, leaves } = await one.record();
    const heard = (isPrivate: boolean) =>
      messages
        .filter((message) => message.from === other.id && message.private === isPrivate)
        .map(({ value }) => value);
    assert.deepEqual(
      heard(false),
      rounds.map((round) => [round, other.id]),
    );
    assert.deepEqual(
      heard(true),
      rounds.map((round) => [round, other.id, one.id]),
    );
    assert.deepEqual([joins.length, leaves.length], [MEMBERS - 1, 0]);
    if (isBlocked) assert.equal(await isConnected(one, other), false);
  }
});
