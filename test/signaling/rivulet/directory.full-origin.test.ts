import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { Directory } from "#signaling/rivulet/directory.ts";
import { formatMember, hasNews, parseMember } from "#signaling/rivulet/member-entry.ts";
import { randomPeers } from "#signaling/rivulet/peer-selection.ts";
import { contentNo, identity } from "../../support/signaling/identities.ts";

function audience() {
  const directory = new Directory(DEFAULTS, randomPeers(seededRandom(1)));
  let now = 0;
  /** Whether the response says that the origin is full. */
  const announce = (
    n: number,
    slowOrigin?: boolean,
    { swarm = 0, afterMs = 5000, siteGroup = undefined as string | undefined } = {},
  ) => {
    now += afterMs;
    const who = { peer: identity(n).peer, address: `10.0.${n}.1`, group: "", isSuperPeer: false, siteGroup };
    const message = { content: contentNo(swarm), want: 1, complete: false, slowOrigin };
    const result = directory.announce(who, message, now);
    assert.ok(result.outcome === "listed");
    return result.originFull === true;
  };
  return { directory, announce };
}

test("the origin is full while at least three viewers blame it, and they are over three quarters", () => {
  const { directory, announce } = audience();
  assert.deepEqual([announce(1, true), announce(2, true), announce(3, true)], [false, false, true]);
  assert.equal(announce(4), true, "a peer that does not say does not count");
  assert.equal(announce(3), true, "nor does an announce without it change a viewer's finding");
  assert.equal(announce(5, false), false);
  directory.forget(identity(5).peer);
  assert.equal(announce(1, true), true);
  assert.equal(announce(2, false), false);
});

test("a viewer's largest swarm decides, because a low rendition's has only slow viewers", () => {
  const { announce } = audience();
  for (const n of [1, 2]) announce(n, false);
  for (const n of [3, 4, 5]) announce(n, true);
  for (const n of [3, 4, 5]) assert.equal(announce(n, true, { swarm: 1 }), false);
});

test("arrivals do not make the origin full, nor does a steady share of slow viewers", () => {
  for (const oneIn of [2, 5, 20]) {
    const { announce } = audience();
    const crowd = Array.from({ length: 200 }, (_, n) => announce(n, n % oneIn === 1, { afterMs: 50 }));
    assert.ok(!crowd.includes(true), `one in ${oneIn}`);
  }
});

test("a run of slow newcomers in a fast audience shows a full origin for 30 s", () => {
  const { announce } = audience();
  for (let n = 0; n < 50; n++) announce(n, false);
  assert.deepEqual(
    [50, 50, 50, 51, 51, 52].map((n) => announce(n, true, { afterMs: 100 })),
    [false, false, false, false, false, true],
  );
  assert.deepEqual(
    [29_999, 1].map((afterMs) => announce(0, false, { afterMs })),
    [true, false],
  );
});

test("in an audience of twenty, the origin then stays full while over a quarter blame it", () => {
  const staysFull = (viewers: number, blaming: number) => {
    const { announce } = audience();
    for (let n = 0; n < viewers; n++) announce(n, true);
    for (let n = blaming; n < viewers; n++) announce(n, false);
    return Array.from({ length: 10 }, () => announce(0, true)).at(-1);
  };
  assert.deepEqual([staysFull(20, 6), staysFull(20, 5), staysFull(19, 6)], [true, false, false]);
});

test("slow viewers who come one by one are no such run, nor are viewers whose links vary", () => {
  const steady = audience();
  const told = Array.from({ length: 12 }, (_, n) => steady.announce(n, n >= 4, { afterMs: 1500 }));
  assert.ok(!told.includes(true));
  const { announce } = audience();
  for (let n = 0; n < 50; n++) announce(n, false);
  assert.ok(![0, 1, 2, 3, 4].map((n) => announce(n, true, { afterMs: 100 })).includes(true));
});

test("a slow viewer in a site group is told to use its peers, and does not count for the others", () => {
  const { announce } = audience();
  for (const n of [1, 2, 3]) assert.equal(announce(n, true, { siteGroup: "office" }), true);
  assert.equal(announce(4, true), false);
});

test("other processes learn a viewer's finding", () => {
  const { directory, announce } = audience();
  const [slow, fast] = [true, false].map((slowOrigin) => {
    announce(1, slowOrigin);
    return directory.member(identity(1).peer, contentNo(0));
  });
  assert.ok(slow && fast && hasNews(slow, fast));
  const received = [slow, fast].map((one) => parseMember(formatMember(one, 1e6), "other" as never, 0));
  assert.deepEqual(
    received.map((one) => one?.blamesOrigin),
    [true, false],
  );
});
