import assert from "node:assert/strict";
import { test } from "node:test";
import type { PublicRoom } from "#sdk/room/api.ts";
import { createRoomKeys } from "#sdk/room/keys.ts";
import { checkRoomOptions } from "#sdk/room/options.ts";
import { fixture } from "./fixture.ts";

const released = fixture<{
  key: JsonWebKey;
  print: string;
  rooms: { room: string | PublicRoom; content: string }[];
}>("room");

test("a released invite URL leads to the same room, in which a stored key is the same member", async () => {
  const { d: _, ...point } = released.key;
  const algorithm = { name: "ECDSA", namedCurve: "P-256" };
  const key = {
    privateKey: await crypto.subtle.importKey("jwk", released.key, algorithm, false, ["sign"]),
    publicKey: await crypto.subtle.importKey("jwk", point, algorithm, true, ["verify"]),
  };
  for (const { room, content } of released.rooms) {
    const keys = await createRoomKeys(checkRoomOptions(room, { signal: "wss://signal.example" }).secret, key);
    assert.deepEqual([keys.content, keys.self.print], [content, released.print]);
  }
});
