import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { isInstance } from "#sdk/base/realms.ts";

const TYPES = { ArrayBuffer, Uint8Array, Uint16Array, Map, Set, Promise };

test("a value of another realm is an instance of its own class, and of no other", () => {
  for (const [name, type] of Object.entries(TYPES)) {
    const made = name === "Promise" ? "(() => {})" : "()";
    for (const source of [`new ${name}${made}`, `new (class extends ${name} {})${made}`]) {
      const value: unknown = runInNewContext(source);
      assert.ok(!(value instanceof type));
      const found = Object.values(TYPES).filter((each) => isInstance<unknown>(value, each));
      assert.deepEqual(found, [type], source);
    }
  }
});

test("a File is a Blob, a Buffer is a Uint8Array, and not the other way round", async () => {
  assert.ok(isInstance(new File([], "a"), Blob));
  assert.ok(!isInstance(new Blob([]), File));
  assert.ok(isInstance(Buffer.alloc(1), Uint8Array));
  assert.ok(isInstance(new Request("https://site.example/"), Request));
  const key = await crypto.subtle.generateKey({ name: "AES-GCM", length: 128 }, false, ["encrypt"]);
  assert.ok(isInstance(key, CryptoKey));
});

test("primitives, plain objects and an application's class of the same name are no instances", () => {
  const namesake: unknown = runInNewContext("new (class Map {})()");
  for (const value of [undefined, null, 1, "Map", {}, [], Object.create(null), Map, namesake])
    assert.ok(!isInstance(value, Map));
});
