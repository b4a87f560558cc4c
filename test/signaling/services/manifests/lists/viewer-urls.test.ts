import assert from "node:assert/strict";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { httpUrl, keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { stopServiceClock } from "#test/support/signaling/service-clock.ts";
import { cdn, storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";

const CDN = "https://cdn.example";

/** Its folder is empty, so the service sends no request. */
async function openService(t: TestContext) {
  const { logger, lines } = keptLog();
  const folder = mkdtempSync(join(tmpdir(), "rivulet-empty-"));
  stopServiceClock(t);
  const server = await runningServer(t, { originMap: [`${CDN}/secret/=${folder}`] }, { logger });
  /** `roots`: by path. */
  const play = async (viewer: string, roots: Record<string, string>, playlist = "a.m3u8") => {
    const first = Object.entries(roots).map(([path, root]) => ({
      url: new URL(path, `${CDN}/secret/`),
      root,
    }));
    const body = JSON.stringify({ viewer, waiting: true, first, wanted: first, loaded: [] });
    const response = await fetch(httpUrl(server, `/segments?playlist=${CDN}/${playlist}`), {
      method: "POST",
      body,
    });
    return { flags: response.headers.get("rivulet-ignore"), text: await response.text() };
  };
  return { play, lines };
}

const session = (id: number) => ({ [`media_w${id}_0.ts`]: "A", [`media_w${id}_1.ts`]: "B" });

test("two viewers with the same bytes under their own URLs are both told the flag, and the log has it once", async (t) => {
  const { play, lines } = await openService(t);
  assert.equal((await play("one", session(111111))).flags, null);
  const second = await play("two", session(222222));
  assert.equal(second.flags, '--manifest-ignore-path "_w\\d+"');
  assert.doesNotMatch(second.text, /111111|pieces/);
  assert.equal((await play("one", session(111111))).flags, second.flags);
  assert.equal(lines.filter((line) => line.endsWith(second.flags ?? "")).length, 1);
});

for (const [where, pathOf, flags] of [
  ["query", (n, token) => `${n}.ts?auth_key=17${n}-0-0-${token}`, "--manifest-ignore-query auth_key"],
  ["path", (n, token) => `${token}/${n}.ts`, '--manifest-ignore-path "/[0-9a-f-]{8}(?=/)"'],
] as const satisfies [string, (n: number, token: string) => string, string][])
  test(`a token in the ${where} that changes with each segment is named`, async (t) => {
    const { play } = await openService(t);
    await play("one", { [pathOf(0, "3fa81c07")]: "A", [pathOf(1, "9b20e6d1")]: "B" });
    const second = await play("two", { [pathOf(0, "c4d07a1e")]: "A", [pathOf(1, "07e1b5fa")]: "B" });
    assert.equal(second.flags, flags);
  });

for (const live of [true, false])
  test(`a token that an origin map ignores is ${live ? "named for a live stream" : "no fault of a VOD"}`, async (t) => {
    const bytesOf = (path: string) => path.padEnd(2000, "\0");
    const [origin, folder] = [await cdn(t, ({ pathname }) => bytesOf(pathname)), storeFolder(t)];
    const { post, warnings } = await titleStage(t, [], { originMap: [`${origin.url}/=${folder}`] });
    for (const path of ["/0.ts", "/1.ts"]) {
      writeFileSync(join(folder, path), bytesOf(path));
      for (const viewer of ["ann", "bob"]) {
        const url = `${path}?auth_key=${viewer}`;
        assert.deepEqual(Object.keys(await post([url], { viewer, live })), [url]);
      }
    }
    assert.equal(warnings.join().includes("--manifest-ignore-query auth_key"), live);
  });

test("a segment's token is taken for a parameter unless the playlist has it in its path", async (t) => {
  const { post, warnings } = await titleStage(t, [CDN]);
  await post([], { token: "auth_key", playlist: "/index.m3u8?sign=1" });
  await post([], { token: "st", playlist: "/st=1/index.m3u8" });
  assert.match(warnings.join("\n"), /--manifest-ignore-query auth_key.*\n.*--manifest-ignore-path "\/st=/);
});

test("a part that is all that tells segments apart, or a changing number, is no token", async (t) => {
  const { play } = await openService(t);
  await play("one", { "s.ts?id=3fa81c07": "A", "s.ts?id=9b20e6d1": "B", "v.ts?n=1": "V", "a.ts?n=2": "W" });
  const roots = { "s.ts?id=c4d07a1e": "A", "s.ts?id=07e1b5fa": "B", "v.ts?n=3": "V", "a.ts?n=4": "W" };
  assert.equal((await play("two", roots)).flags, null);
});

test("other bytes, another title, a repeated slate and a single viewer show no session", async (t) => {
  const { play } = await openService(t);
  await play("one", { ...session(111111), "seg-1000001.ts": "X", "seg-1000002.ts": "Y" });
  const results = [
    await play("two", { "media_w222222_0.ts": "C", "media_w222222_1.ts": "D" }),
    await play("three", session(333333), "b.m3u8"),
    await play("four", { "seg-1000003.ts": "X", "seg-1000004.ts": "Y" }),
    await play("one", session(444444)),
  ];
  assert.deepEqual(
    results.map(({ flags }) => flags),
    [null, null, null, null],
  );
});

test("the prefix of a map for a public host is in the log, and no viewer is told it", async (t) => {
  const { play, lines } = await openService(t);
  const { text } = await play("one", { "/video/0.ts": "A" });
  assert.match(text, /below no prefix of --origin-map/);
  assert.doesNotMatch(text, /secret/);
  assert.match(lines.join("\n"), /which has "https:\/\/cdn.example\/secret\/"/);
});
