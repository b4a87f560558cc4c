import "#test/support/own-process.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import type { WaitingVisit } from "#sdk/client/waiting-plugin.ts";
import { Presence } from "#sdk/page/presence/presence.ts";
import { start } from "#sdk/video/watched/waiting.ts";
import { replaceFor } from "#test/support/client/replace-for.ts";

const CDN = "https://cdn.example";

for (const [what, connection, isListed] of [
  ["lists its title for later pages", {}, true],
  ["on a metered connection lists no title", { type: "cellular" }, false],
] as const)
  test(`a page without an engine ${what}`, (t) => {
    const stored = new Map<string, string>();
    replaceFor(t, globalThis, {
      navigator: { connection },
      location: new URL("https://site.example/"),
      localStorage: { getItem: (key: string) => stored.get(key), setItem: stored.set.bind(stored) },
    });
    const options = { signal: "wss://signal.example", seedWatched: true };
    const presence = new Presence(options, { wake() {}, explain() {} });
    Object.assign(presence, { welcome: { manifests: { origins: [CDN], ignoreQuery: [], ignorePath: [] } } });
    const details = { playback: { playlist: `${CDN}/a.m3u8` }, headers: [["cache-control", "max-age=60"]] };
    const visit = { options, page: {}, held: { latest: [{ url: `${CDN}/1.ts`, details }] }, spillHeld() {} };
    start(visit as unknown as WaitingVisit, { presence } as never).close();
    assert.equal(stored.has("rivulet: watched"), isListed);
  });
