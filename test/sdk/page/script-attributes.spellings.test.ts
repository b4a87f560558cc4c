import assert from "node:assert/strict";
import { test } from "node:test";
import { checkOptions } from "#sdk/client/option-checks.ts";
import { ATTRIBUTE_NAMES, looksValid, readScriptTag, readSiteTag } from "#sdk/page/script-attributes.ts";

const signal = "wss://signal.example";
const ON = ["on", "true", "True", " ON ", "yes", "1"];
const OFF = ["off", "false", "False", "\n OFF\t", "no", "0"];
const MISSING = ["", " ", "undefined", "null", "None", "false"];

/** What one attribute adds to a tag, or "refused". */
function read(name: string, text: string): object | "refused" {
  const dataset = { signal, token: "t", [name]: text };
  try {
    const options = readScriptTag(dataset);
    checkOptions(options, "https://site.example/");
    const all = Object.entries({ ...options, ...readSiteTag(dataset) });
    return Object.fromEntries(all.filter(([key]) => key === name || !["signal", "token"].includes(key)));
  } catch (error) {
    assert.equal((error as { code?: string }).code, "bad-option");
    return "refused";
  }
}

function assertReads(name: string, texts: readonly string[], value: unknown): void {
  const expected = value === "refused" ? value : value === undefined ? {} : { [name]: value };
  for (const text of texts) assert.deepEqual(read(name, text), expected, `${name}="${text}"`);
}

test("a switch is read in every common spelling", () => {
  const switches: readonly [name: string, on: unknown, off: unknown, withoutValue: unknown][] = [
    ["upload", true, false, false],
    ["fileSwarms", true, false, false],
    ["searchable", true, false, true],
    ["streamDiscovery", true, false, true],
    ["panel", true, undefined, true],
    ["debug", "*", undefined, "*"],
    ["engineWorker", undefined, false, undefined],
    ["consent", "required", "refused", "required"],
    ["worker", "refused", "off", undefined],
    ["beacon", "refused", undefined, undefined],
  ];
  for (const [name, on, off, withoutValue] of switches) {
    assertReads(name, ON, on);
    assertReads(name, OFF, off);
    assertReads(name, ["", " "], withoutValue);
  }
});

test("a keyword is read in any case, and a URL or token keeps its case", () => {
  const cases: readonly [name: string, text: string, value: unknown][] = [
    ["store", " IndexedDB ", "indexeddb"],
    ["iceTransportPolicy", "Relay", "relay"],
    ["globalPrivacyControl", "RELAY", "relay"],
    ["saveData", "No-Peers", "no-peers"],
    ["metered", "Ignore", "ignore"],
    ["battery", "NO-UPLOADS", "no-uploads"],
    ["mediaQuery", "Match ", "match"],
    ["consent", " Required", "required"],
    ["consent", "Given ", undefined],
    ["engineStart", "Lazy", "lazy"],
    ["signal", "\n WSS://signal.example/A ", "WSS://signal.example/A"],
    ["manifest", " /A.json ", "/A.json"],
    ["manifestKey", ` ${"Ab".repeat(21)}A\n`, `${"Ab".repeat(21)}A`],
    ["token", " aB ", "aB"],
    ["worker", " /SW.js ", "/SW.js"],
    ["engineWorker", " /W.js ", "/W.js"],
    ["beacon", " HTTPS://a.example/V ", "HTTPS://a.example/V"],
  ];
  for (const [name, text, value] of cases) {
    assertReads(name, [text], value);
    assert.ok(looksValid(readScriptTag({ signal, [name]: text })), `${name} would load the engine`);
  }
});

test("a number may have groups or an exponent, and an ambiguous one is refused", () => {
  const million = [" 1000000 ", "1_000_000", "1 000 000", "1\u202f000\u00a0000", "1e6", "1e+06", "1.0E6"];
  const ambiguous = ["1,000", "1,5", "1.000.000", "10 20", "1 0000", "_100", "1MB", "1e", "-1", "NaN"];
  for (const name of ATTRIBUTE_NAMES.filter((one) => /Bytes|Ms$|Slowdown/.test(one))) {
    assertReads(name, million, 1_000_000);
    assertReads(name, ambiguous, "refused");
  }
  assertReads("patienceMs", ["1.000"], 1);
  assertReads("maxUploadBytes", ["Infinity"], Number.POSITIVE_INFINITY);
});

test("a missing value selects the default, unless that would lift a restriction", () => {
  const refused = ["signal", "manifestKey", "iceTransportPolicy", "store", "mediaQuery", "maxUploadBytes"];
  refused.push("uploadBytesPerSecond", "globalPrivacyControl", "saveData", "metered", "battery");
  const switches = [
    "searchable",
    "seedWatched",
    "streamDiscovery",
    "panel",
    "debug",
    "engineWorker",
    "worker",
  ];
  for (const name of ATTRIBUTE_NAMES) {
    if (refused.includes(name)) assertReads(name, MISSING, "refused");
    else if (["upload", "fileSwarms", "shareBehindLogin"].includes(name)) assertReads(name, MISSING, false);
    else if (name === "consent") assertReads(name, ["undefined", "null", "None"], "refused");
    else if (name === "include" || name === "exclude") assertReads(name, ["", " "], "refused");
    else if (name === "authHeaders") for (const text of MISSING) assert.ok(name in Object(read(name, text)));
    else assertReads(name, switches.includes(name) ? ["undefined", "null", "None"] : MISSING, undefined);
  }
});

test("data-seed-watched takes URL prefixes", () => {
  assertReads(
    "seedWatched",
    ["https://cdn.example/a/ /b/", " https://cdn.example/a/,\n/b/"],
    ["https://cdn.example/a/", "/b/"],
  );
  assertReads("seedWatched", ["cdn.example/a/", "/a/ b/", "/a/*"], "refused");
});

test("a switch that is off does not load the engine", () => {
  for (const name of ["upload", "debug", "engineWorker", "fileSwarms", "searchable", "streamDiscovery"])
    for (const text of OFF)
      assert.ok(looksValid(readScriptTag({ signal, [name]: text })), `${name}="${text}"`);
});
