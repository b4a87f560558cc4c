import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { RandomSet, randomOrder } from "#signaling/random-set.ts";
import { fc } from "#test/support/fast-check.ts";

interface Item {
  readonly name: number;
  position: number;
}

const itemOf = (name: number): Item => ({ name, position: -1 });

test("whatever is added, removed and drawn, each item is in the set once and knows where", async () => {
  const steps = fc.array(
    fc.oneof(fc.record({ remove: fc.nat(30) }), fc.record({ draw: fc.nat(5) }), fc.constant("add")),
    { minLength: 20, maxLength: 60 },
  );
  await fc.assert(
    fc.property(steps, fc.integer(), (all, seed) => {
      const random = seededRandom(seed);
      const [set, model] = [new RandomSet<Item>(), new Set<Item>()];
      for (const [name, step] of all.entries()) {
        if (step === "add") {
          const item = itemOf(name);
          set.add(item);
          model.add(item);
        } else if ("remove" in step) {
          const item = [...model][step.remove % Math.max(1, model.size)];
          if (!item) continue;
          set.delete(item);
          model.delete(item);
        } else
          for (let n = 0; n < Math.min(step.draw, model.size); n++) assert.ok(model.has(set.draw(n, random)));
        assert.equal(set.size, model.size);
        assert.deepEqual(new Set(set.items), model);
        for (const [position, item] of set.items.entries()) assert.equal(item.position, position);
      }
    }),
  );
});

test("a series of draws names each item once, and every order is as likely as any other", () => {
  const set = new RandomSet<Item>();
  for (let n = 0; n < 4; n++) set.add(itemOf(n));
  const random = seededRandom(5);
  const orders = new Map<string, number>();
  for (let round = 0; round < 12_000; round++) {
    const order = [0, 1, 2, 3].map((already) => set.draw(already, random).name).join("");
    orders.set(order, (orders.get(order) ?? 0) + 1);
  }
  // 24 orders, 500 of each, with a standard deviation of about 22.
  assert.equal(orders.size, 24);
  for (const [order, count] of orders) assert.ok(Math.abs(count - 500) < 110, `${order}: ${count}`);
});

test("whatever is added and deleted, twice or never there, the set holds exactly its members", async () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(8)), { maxLength: 60 });
  await fc.assert(
    fc.property(steps, (all) => {
      const [set, model] = [new RandomSet<Item>(), new Set<Item>()];
      const items = Array.from({ length: 9 }, (_, name) => itemOf(name));
      for (const [adds, name] of all) {
        const item = items[name];
        assert.ok(item);
        if (adds) {
          set.add(item);
          model.add(item);
        } else assert.equal(set.delete(item), model.delete(item));
        assert.equal(set.size, model.size);
        assert.deepEqual(new Set(set.items), model);
        assert.equal(set.has(item), model.has(item));
        assert.equal(set.items[set.size], undefined);
      }
    }),
  );
});

test("a random order names each number once, and every order is as likely as any other", () => {
  const random = seededRandom(7);
  const orders = new Map<string, number>();
  for (let round = 0; round < 12_000; round++) {
    const order = [...randomOrder(4, random)].join("");
    orders.set(order, (orders.get(order) ?? 0) + 1);
  }
  assert.equal(orders.size, 24);
  for (const [order, count] of orders) assert.ok(Math.abs(count - 500) < 110, `${order}: ${count}`);
});

test("there is nothing to draw beyond the end", () => {
  const set = new RandomSet<Item>();
  assert.throws(() => set.draw(0, seededRandom(1)), RangeError);
});
