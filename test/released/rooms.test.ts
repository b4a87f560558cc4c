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
