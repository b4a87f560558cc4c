import { VERSION } from "#sdk/base/version.ts";
import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as settled } from "node:timers/promises";
import type { GivenOptions } from "#sdk/client/options.ts";
import type { WaitingVisit } from "#sdk/client/waiting-plugin.ts";
import { Presence } from "#sdk/page/presence/presence.ts";
import { OPEN_POLICY } from "#sdk/protocol/signaling/policy.ts";
import { start } from "#sdk/video/watched/waiting.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";

const CDN = "https://cdn.example";
const ON_BATTERY = { getBattery: async () => ({ charging: false }) };

interface Restriction {
  readonly navigator?: object;
  readonly hidden?: boolean;
  readonly options?: Partial<GivenOptions>;
  readonly presence?: object;
}

/** Listing and announcing go by one rule, and only the list works without IndexedDB. */
async function listsItsTitle(t: TestContext, given: Restriction): Promise<boolean> {
  const stored = new Map<string, string>();
  replaceFor(t, globalThis, {
    navigator: given.navigator ?? {},
    document: { hidden: given.hidden, baseURI: "https://site.example/" },
    localStorage: { getItem: (key: string) => stored.get(key), setItem: stored.set.bind(stored) },
  });
  const options = { signal: "wss://signal.example", seedWatched: [CDN], ...given.options } as GivenOptions;
  const presence = new Presence(options, { wake() {}, explain() {} });
  const welcome = { manifests: { origins: [CDN], ignoreQuery: [], ignorePath: [] } };
  Object.assign(presence, { welcome }, given.presence);
  await settled();
  const details = { playback: { playlist: `${CDN}/a.m3u8` }, headers: [["cache-control", "max-age=60"]] };
  const latest = [1, 2, 3].map((n) => ({ url: `${CDN}/${n}.ts`, sizeBytes: 100_000, details }));
  const visit = { version: VERSION, options, page: {}, held: { latest }, spillHeld() {} };
  const plugin = start(visit as unknown as WaitingVisit, { presence } as never);
  await settled();
  plugin.close();
  return stored.has("rivulet: watched");
}

test("a page without an engine lists its title, also on battery while it is visible", async (t) => {
  assert.equal(await listsItsTitle(t, { navigator: ON_BATTERY }), true);
});

for (const [what, restriction] of Object.entries<Restriction>({
  "a metered connection": { navigator: { connection: { type: "cellular" } } },
  "the data saver": { navigator: { connection: { saveData: true } } },
  "Global Privacy Control": { navigator: { globalPrivacyControl: true } },
  "a hidden tab on battery": { navigator: ON_BATTERY, hidden: true },
  '`battery: "no-uploads"`': { navigator: ON_BATTERY, options: { battery: "no-uploads" } },
  "`upload: false`": { options: { upload: false } },
  "`uploadSlots: 0`": { options: { uploadSlots: 0 } },
  "`maxUploadBytes: 0`": { options: { maxUploadBytes: 0 } },
  '`store: "memory"`': { options: { store: "memory" } },
  "a policy without uploads": { presence: { policy: { ...OPEN_POLICY, uploads: false } } },
  "too little bandwidth": { presence: { headroom: { isLow: true } } },
}))
  test(`with ${what}, a page without an engine lists no title`, async (t) => {
    assert.equal(await listsItsTitle(t, restriction), false);
  });
