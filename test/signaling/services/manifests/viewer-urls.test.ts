import assert from "node:assert/strict";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { httpUrl, keptLog, runningServer } from "#test/support/signaling/running-server.ts";
import { stopServiceClock } from "#test/support/signaling/service-clock.ts";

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
