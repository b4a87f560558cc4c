import assert from "node:assert/strict";
import { test } from "node:test";
import { Admission } from "#sdk/platform/webrtc-direct/admission.ts";

/** The names that get in, of 300 that dial at once. */
function rush(admission: Admission, now: number, host: (nth: number) => string): string[] {
  const names = Array.from({ length: 300 }, (_, nth) => `${now} ${nth}`);
  return names.filter((name, nth) => admission.admits(name, host(nth), now));
}

test("100 dials begin within five seconds", () => {
  const admission = new Admission();
  const counts = [0, 4999, 5000].map((now) => rush(admission, now, (nth) => `2001:db8:${nth}::1`).length);
  assert.deepEqual(counts, [100, 0, 100]);
});

test("one address or IPv6 network begins 20, and another for each that opens", () => {
  for (const host of [() => "203.0.113.7", (nth: number) => `2001:db8::${nth}:0:0:1`]) {
    const admission = new Admission();
    const first = rush(admission, 0, host);
    assert.equal(first.length, 20);
    assert.ok(admission.admits("other", "203.0.113.8", 0));
    for (const name of first.slice(0, 7)) admission.opened(name);
    assert.equal(rush(admission, 1, host).length, 7);
  }
});

test("one address gets half of all dials at most, however fast they open", () => {
  const admission = new Admission();
  const counts = [0, 1, 2, 3].map(
    (now) => rush(admission, now, () => "203.0.113.7").map((name) => admission.opened(name)).length,
  );
  assert.deepEqual(counts, [20, 20, 10, 0]);
});

test("a name begins one connection, until it is forgotten or 4,096 others have come", () => {
  const admission = new Admission();
  let seconds = 0;
  const admits = (name: string) => admission.admits(name, "203.0.113.7", ++seconds * 1000);
  assert.deepEqual([admits("name"), admits("name")], [true, false]);
  admission.forget("name");
  assert.ok(admits("name"));
  for (let nth = 0; nth < 4095; nth++) admits(`${nth}`);
  assert.deepEqual([admits("name"), admits("last"), admits("name")], [false, true, true]);
});
