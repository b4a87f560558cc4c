import assert from "node:assert/strict";
import { test } from "node:test";
import { allows, allowsUrl, readClaims } from "#signaling/admission/permissions.ts";
import { contentNo } from "../../support/signaling/identities.ts";

const SITE = "https://cdn.example";

function read(claims: Record<string, unknown>) {
  return readClaims({ exp: 1, ...claims }, { hash: "", toleranceMs: 0 });
}

function permissionsOf(claims: Record<string, unknown>) {
  const result = read(claims);
  return "permissions" in result ? result.permissions : assert.fail(result.refusal.message);
}

const covers = (prefix: string, url: string) => allowsUrl(permissionsOf({ streams: [prefix] }), url);

test("a prefix covers itself and what is below it, however either is spelled", () => {
  for (const [prefix, url] of [
    [SITE, `${SITE}/films/1/master.m3u8`],
    [`${SITE}/films/1/`, `${SITE}/films/1/720p/index.m3u8?lang=de%2Fat`],
    [`${SITE}/films/1`, `${SITE}/films/1/master.m3u8`],
    [`${SITE}/1.m3u8`, `${SITE}/1.m3u8?lang=de`],
    [`${SITE}/play.m3u8?id=1`, `${SITE}/play.m3u8?id=1`],
    ["HTTPS://CDN.example:443/Amélie 2/", `${SITE}/Am%c3%a9lie%202/master.m3u8`],
    [SITE, `${SITE}/films/...And More/master.m3u8`],
    [`${SITE}/... и другие/`, `${SITE}/... и другие/..1.m3u8`],
    [`${SITE}/M%2AA%2AS%2AH/`, `${SITE}/M*A*S*H/master.m3u8`],
    [`${SITE}/a%2Fb/`, `${SITE}/a%2Fb/100%25.m3u8`],
  ] as const)
    assert.ok(covers(prefix, url), `${prefix} ${url}`);
});

test("a prefix covers no sibling, no other host and no other query", () => {
  for (const [prefix, url] of [
    [`${SITE}/films/1`, `${SITE}/films/12/master.m3u8`],
    [`${SITE}/films/1/`, `${SITE}/films/1`],
    [SITE, "https://cdn.example.evil.example/"],
    [SITE, "https://cdn.example@evil.example/"],
    [SITE, "https://cdn.example:8443/"],
    [SITE, "http://cdn.example/"],
    [SITE, ""],
    [`${SITE}/play.m3u8?id=1`, `${SITE}/play.m3u8?id=12`],
    [`${SITE}/play.m3u8?id=1`, `${SITE}/play.m3u8?id=1&id=2`],
  ] as const)
    assert.ok(!covers(prefix, url), `${prefix} ${url}`);
});

test("no spelling of a parent folder or of a slash leads out of a prefix", () => {
  const exits = [
    "../2",
    ".../2",
    "..%20/2",
    "..%09/2",
    "..%3F",
    "..%u22152",
    "..%ef%bc%8f2",
    "..%e0%80%af2",
    "%2e%2e/2",
    ".%2E/2",
    "..%2F2",
    "..%5c2",
    "..\\2",
    "%252e%252e/2",
    "%2525252e%2525252e/2",
  ];
  for (const exit of [...exits, "..;/2", "x/..%2f..%2f2", "%c0%ae%c0%ae/2", "x%00", "x%2Fy", "x%252Fy"])
    assert.ok(!covers(`${SITE}/films/1/`, `${SITE}/films/1/${exit}/master.m3u8`), exit);
});

test("each claim allows only what it lists, and a token with neither allows all", () => {
  const allowed = (claims: Record<string, unknown>) => {
    const permissions = permissionsOf(claims);
    return [allows(permissions, contentNo(1)), allowsUrl(permissions, `${SITE}/1.m3u8`)];
  };
  assert.deepEqual(allowed({}), [true, true]);
  assert.deepEqual(allowed({ streams: [SITE] }), [false, true]);
  assert.deepEqual(allowed({ contents: [contentNo(1)] }), [true, false]);
  assert.deepEqual(allowed({ contents: [contentNo(1)], streams: [SITE] }), [true, true]);
  assert.deepEqual(allowed({ rivulet_streams: [] }), [false, false]);
  assert.deepEqual(allowed({ streams: [SITE], rivulet_streams: [] }), [false, false]);
  // Another service's claim of that name.
  assert.deepEqual(allowed({ streams: 3 }), [true, true]);
  for (const streams of [["news"], ["live/ch1"], [], "live/ch1", { hd: 1 }, null, [SITE, 1], [`${SITE}/*`]])
    assert.deepEqual(allowed({ streams }), [true, false], JSON.stringify(streams));
});

test("a token with a mistaken prefix in rivulet_streams is refused", () => {
  for (const streams of [
    SITE,
    ["/films/1/"],
    [SITE, 1],
    [`${SITE}/*`],
    ["ftp://cdn.example/"],
    [`${SITE}/..%2f`],
  ])
    assert.match(
      JSON.stringify(read({ rivulet_streams: streams })),
      /token-invalid.*URL prefixes/,
      JSON.stringify(streams),
    );
  assert.ok("refusal" in read({ rivulet_streams: 3 }));
});
