import assert from "node:assert/strict";
import { test } from "node:test";
import { second } from "#sdk/base/time.ts";
import type { PublicRoom } from "#sdk/room/api.ts";
import { createRoomKeys } from "#sdk/room/keys.ts";
import { type Frame, NOTHING, readFrames, signedBytes } from "#sdk/room/mesh/frames.ts";
import { checkRoomOptions } from "#sdk/room/options.ts";
import { SimRoom } from "#test/simulator/room/world.ts";
import { fixture } from "./fixture.ts";

const released = fixture<{
  key: JsonWebKey;
  print: string;
  rooms: {
    room: string | PublicRoom;
    content: string;
    proofOfNothing: Uint8Array;
    id: string;
    publicKeys: Uint8Array;
    card: Uint8Array;
  }[];
  module: Uint8Array;
}>("room");
const { openRoom: openReleased } = await import(
  `data:text/javascript;base64,${Buffer.from(released.module).toString("base64")}`
);

test("a released invite URL leads to the same room, in which a stored key is the same member", async () => {
  const { d: _, ...point } = released.key;
  const algorithm = { name: "ECDSA", namedCurve: "P-256" };
  const key = {
    privateKey: await crypto.subtle.importKey("jwk", released.key, algorithm, false, ["sign"]),
    publicKey: await crypto.subtle.importKey("jwk", point, algorithm, true, ["verify"]),
  };
  for (const { room, content, proofOfNothing, id, publicKeys, card } of released.rooms) {
    const keys = await createRoomKeys(checkRoomOptions(room, { signal: "wss://signal.example" }).secret, key);
    const author = await keys.importMember(publicKeys);
    assert.deepEqual(
      [keys.content, await keys.prove(NOTHING), keys.self.print, author?.id],
      [content, proofOfNothing, released.print, id],
    );
    const [frame] = readFrames(card) as [Frame<"card">];
    assert.equal(await author?.verify(signedBytes(frame), frame.signature), true);
  }
});

test("released and current members talk, directly and through each other", async () => {
  const world = new SimRoom({ hasRealKeys: true });
  world.cut([
    [0, 1],
    [2, 3],
  ]);
  for (const open of [openReleased, undefined, openReleased, undefined]) world.join({}, open);
  const members = await world.gather(0);
  for (const one of members) {
    void one.say("to all");
    for (const other of members) if (other !== one) void one.say("to one", other);
  }
  await world.run(5 * second);
  for (const { values, problems } of members)
    assert.deepEqual(
      [values.sort(), problems],
      [["to all", "to one"].flatMap((text) => [text, text, text]), []],
    );
});

test("a released member gets the bytes of a Blob and of a message with metadata, and its own request is unharmed", async () => {
  const world = new SimRoom();
  const [old, current] = [world.join({}, openReleased), world.join()];
  await world.gather(0);
  current.room.answer("file", () => new File(["c"], "c.txt"));
  const chat = current.room.topic("chat");
  const asked = old.room.ask(current.id, "file");
  void chat.send(Uint8Array.of(1), { to: [old.id], metadata: "a" });
  void chat.send("text", { to: old.id, metadata: "b" });
  void chat.send(new Blob([Uint8Array.of(2)]), { to: old.id });
  assert.deepEqual(await world.settle(asked), Uint8Array.of(99));
  await world.until(() => old.heard.length === 3);
  assert.deepEqual([old.values, old.problems], [[Uint8Array.of(1), "text", Uint8Array.of(2)], []]);
});

test("the `admit` hook gets a released member's state, and one that it refuses is told that the room is full", async () => {
  const world = new SimRoom();
  const host = world.join({ admit: ({ state }) => state.name === "Ada" });
  await world.gather(0);
  const eve = world.join({ state: { name: "Eve" } }, openReleased);
  await assert.rejects(world.settle(eve.room.ready), { code: "room-full" });
  const ada = world.join({ state: { name: "Ada" } }, openReleased);
  await world.settle(ada.say("hello"));
  await world.run(1 * second);
  assert.deepEqual([host.joins, host.values, eve.joins], [[ada.id], ["hello"], []]);
});
