import assert from "node:assert/strict";
import { test } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { RivuletError } from "#sdk/base/errors.ts";
import { checkOptions, MIN_MEMORY_BYTES } from "#sdk/client/option-checks.ts";
import { DEFAULTS, type RivuletOptions } from "#sdk/client/options.ts";
import { LEAST_UPLOAD_BYTES_PER_SECOND } from "#sdk/platform/option-rules.ts";
import { TVS, useNavigator } from "../../support/platform/user-agents.ts";

const PAGE = "https://site.example/shop/page.html";
const NEEDED = { signal: "wss://signal.example", manifest: "/rivulet.json" };

function check(given: object): ReturnType<typeof checkOptions> {
  return checkOptions({ ...NEEDED, ...given } as RivuletOptions, PAGE);
}

function messageOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    assert.ok(error instanceof RivuletError, String(error));
    assert.equal(error.code, "bad-option");
    return error.message;
  }
  return assert.fail("It was accepted.");
}

const badSignal = [undefined, null, "", 5, {}, "http://[", "https://signal.example", "/signal", "signal"];
const badManifest = [null, "", 5, Symbol("s"), "http://[", "ftp://site.example/x", "data:,x"];
const badIce = [
  ...["stun:stun.example", {}, 5, true, null],
  ...[["stun:stun.example"], [{}], [null], [{ urls: "" }], [{ urls: [] }], [{ urls: 5 }]],
  ...[[{ urls: "https://stun.example" }], [{ urls: ["stun:stun.example", ""] }], [{ urls: "stun:" }]],
];
const badNumber = [-1, 1.5, Number.NaN, Number.POSITIVE_INFINITY, "5", null, true, 5n, [], () => 1];

const badGlobs = ["*.mp4", [""], ["a", 5], [null], [["a"]], {}, null, true];

const BAD: Readonly<Record<keyof RivuletOptions, readonly unknown[]>> = {
  signal: badSignal,
  manifest: badManifest,
  authHeaders: ["Authorization", [""], ["Authorization: Bearer"], [1], null],
  streamDiscovery: ["on", 1, null],
  streamId: ["film", 7, null],
  manifestKey: ["", null, 5, "short", "A".repeat(42), "A".repeat(44), `${"A".repeat(42)}+`, [43]],
  superPeers: ["127.0.0.1:1/x", {}, null, 5],
  gateways: ["https://gateway.example", {}, null, 5],
  searchable: ["on", 1, null],
  seedWatched: ["on", 1, null, "/video/", ["video/"], ["/video/*"], ["/video/?v=2"], [""], [1]],
  fileSwarms: ["on", 1, null],
  shareBehindLogin: ["on", 1, null],
  token: [null, 5, {}, true, ["token"]],
  iceServers: badIce,
  iceTransportPolicy: ["", "none", "ALL", true, null],
  engineWorker: [true, "", "on", 1],
  store: ["", "disk", "IndexedDB", null, 1, true],
  quotaBytes: badNumber,
  prefetchBytes: badNumber,
  memoryBytes: [...badNumber, 0, MIN_MEMORY_BYTES - 1],
  maxSlowdown: [0.9, Number.NaN, Number.POSITIVE_INFINITY, "3", null],
  patienceMs: badNumber,
  minBytesPerSecond: [...badNumber, 0],
  mediaQuery: ["", "none", true, null, 1],
  mirrors: [
    ...badGlobs,
    ["ftp://cdn.example/"],
    ["https://cdn.example/?a=1"],
    ["https://*.example/"],
    ["http://["],
  ],
  ignoreQuery: [...badGlobs, ["v=1"], ["?v"], ["v&t"]],
  ignorePath: [...badGlobs, ["("], [/v1/]],
  include: badGlobs,
  exclude: badGlobs,
  minBytes: badNumber,
  peers: ["on", "true", 1, 0, null],
  upload: ["on", "true", 1, 0, null],
  maxConnections: [...badNumber, 0],
  uploadSlots: badNumber,
  uploadBytesPerSecond: [-1, 0, LEAST_UPLOAD_BYTES_PER_SECOND - 1, Number.NaN, "50000", null, true, 50000n],
  maxUploadRatio: [0, 0.5, Number.NaN, "5", null],
  maxUploadBytes: [-1, Number.NaN, "50000", null, true, 50000n],
  globalPrivacyControl: ["", "no-uploads", "peers", true, null],
  saveData: ["", "ignored", "relay", false, null],
  metered: ["", "no-uploads-hidden", "all", false, null],
  debug: [true, 1, null, ["origin"]],
  battery: ["", "no-peers", "hidden", false, null],
};

for (const [name, values] of Object.entries(BAD)) {
  test(`each bad value of ${name} gives one error that names it and says what to give`, () => {
    for (const value of values) {
      const message = messageOf(() => check({ [name]: value }));
      assert.match(message, new RegExp(`^\`${name}\` must be `), String(value));
      assert.match(message, /\.$/);
    }
  });
}

test("every option has bad values above", () => {
  assert.deepEqual(Object.keys(BAD).sort(), ["manifest", "signal", ...Object.keys(DEFAULTS)].sort());
});

test("what was given is in the message", () => {
  assert.match(
    messageOf(() => check({ quotaBytes: Number.NaN })),
    /not NaN\.$/,
  );
  assert.match(
    messageOf(() => check({ quotaBytes: "5" })),
    /not "5"\.$/,
  );
  assert.match(
    messageOf(() => check({ signal: "https://x" })),
    /must be the signaling server's URL \(ws: or wss:\), not "https:\/\/x"\.$/,
  );
  assert.match(
    messageOf(() => check({ iceServers: ["stun:x"] })),
    /not \["stun:x"\]\.$/,
  );
});

test("an unknown name is refused with the nearest known one, or with all of them", () => {
  assert.equal(
    messageOf(() => check({ signl: 1 })),
    "There is no option `signl`. Did you mean `signal`?",
  );
  assert.match(
    messageOf(() => check({ patienceMS: 1 })),
    /Did you mean `patienceMs`\?/,
  );
  assert.match(
    messageOf(() => check({ turbo: undefined })),
    /`turbo`\. Valid options: signal, manifest, streamDiscovery,/,
  );
});

test("options that are not an object are refused", () => {
  for (const given of [undefined, null, "wss://x", 5]) {
    assert.match(
      messageOf(() => checkOptions(given as never, PAGE)),
      /needs an options object/,
    );
  }
});

test("an option that is undefined has its default", () => {
  const all = Object.fromEntries(Object.keys(DEFAULTS).map((name) => [name, undefined]));
  assert.deepEqual(check(all), check({}));
});

test("the least and the most that is allowed is taken", () => {
  const given = {
    iceServers: [{ urls: ["stun:a.example", "turns:b.example?transport=tcp"], username: "u" }],
    store: "memory",
    quotaBytes: 0,
    memoryBytes: MIN_MEMORY_BYTES,
    patienceMs: 0,
    minBytesPerSecond: 1,
    upload: false,
    maxConnections: 1,
    uploadSlots: 0,
    uploadBytesPerSecond: LEAST_UPLOAD_BYTES_PER_SECOND,
    maxUploadBytes: 0,
    include: [],
    exclude: ["*"],
    minBytes: 0,
  };
  assert.deepEqual(check(given), { ...check({}), ...given });
});

test("URLs become absolute, relative to the page", () => {
  const { signal, manifest } = check({ signal: "WSS://Signal.example", manifest: "../m.json?v=2" });
  assert.deepEqual([signal, manifest], ["wss://signal.example/", "https://site.example/m.json?v=2"]);
});

test("a TV has a smaller store by default, and a size that the site gives applies there too", (t) => {
  const sizesOf = (given: object) => [check(given).quotaBytes / MIB, check(given).memoryBytes / MIB];
  assert.deepEqual(sizesOf({}), [512, 96]);
  useNavigator(t, { userAgent: TVS.lg });
  assert.deepEqual(sizesOf({}), [128, 48]);
  assert.deepEqual(sizesOf({ quotaBytes: 512 * MIB, memoryBytes: undefined }), [512, 48]);
  assert.deepEqual(sizesOf({ memoryBytes: 96 * MIB }), [128, 96]);
});
