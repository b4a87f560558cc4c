import assert from "node:assert/strict";
import { test } from "node:test";
import { wrap } from "#sdk/platform/wrap.ts";

const fail = (): never => assert.fail("a fault of the wrapper");

function counter() {
  return {
    calls: 0,
    add(step: number) {
      this.calls++;
      if (step < 0) throw new RangeError("the method's own");
      return step + 1;
    },
  };
}

for (const [when, wrapper] of Object.entries({
  "before the method": fail,
  "after the method": (original: () => unknown) => {
    try {
      original();
    } finally {
      fail();
    }
  },
}))
  test(`a wrapper that throws ${when} changes neither its result, nor its error, nor how often it runs`, () => {
    const owner = counter();
    wrap(owner, "add", wrapper);
    assert.equal(owner.add(1), 2);
    assert.throws(() => owner.add(-1), RangeError);
    assert.equal(owner.calls, 2);
  });

test("a missing or frozen method is left alone", () => {
  const frozen = Object.freeze({ add: () => 1 });
  for (const owner of [undefined, {}, frozen]) wrap(owner, "add", () => 2);
  assert.equal(frozen.add(), 1);
});
