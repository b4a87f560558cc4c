import assert from "node:assert/strict";
import { test } from "node:test";
import { SHARED } from "#sdk/platform/page-shared.ts";
import { casesOf } from "#test/support/full.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { numberedSegments, openMappedStage } from "./support/mapped-stage.ts";

/** Notes all that the page sends to anybody but the CDN. Each report may name another title. */
const recorder = (cdn: string) => `{
  window.sent = [];
  for (const { prototype } of [WebSocket, RTCDataChannel]) {
    const { send } = prototype;
    prototype.send = function (data) {
      sent.push(typeof data === "string" ? data : new TextDecoder().decode(data));
      send.call(this, data);
    };
  }
  const fetchPlainly = fetch;
  window.fetch = (url, init) => (String(url).startsWith("${cdn}") || sent.push(url + init?.body), fetchPlainly(url, init));
  const now = performance.now.bind(performance);
  window.skippedMs = 0;
  performance.now = () => now() + skippedMs;
}`;

/** As the page does every 5 s, once peers have been connected for long. */
const LOOK = `{
  const trigger = Rivulet.current[Symbol.for("${SHARED}advice trigger")];
  trigger.looksWithPeers = 3;
  trigger.look();
}`;

for (const hasPeer of casesOf([true, false]))
  test(`nothing that a page ${hasPeer ? "with an engine" : "without one"} sends names an excluded title`, async (t) => {
    const stage = await openMappedStage(t, numberedSegments([200_000, 200_000, 200_000]));
    const { cdn } = stage;
    cdn.files.set("/video/members/0.ts", new Uint8Array(200_000));
    const viewer = await stage.visit('data-exclude="/video/members/**"');
    const { page } = viewer;
    await page.evaluate(recorder(cdn.url));
    if (hasPeer) {
      const other = await stage.visit();
      await stage.play(other, [2], 0);
      await stage.join(viewer);
    }
    await page.evaluate("skippedMs = 6000");
    const playback = { dueInMs: 60_000, playlist: `${cdn.url}/video/members/index.m3u8` };
    await page.evaluate(`Rivulet.current
      .fetch("${cdn.url}/video/members/0.ts?token=signature", { playback: ${JSON.stringify(playback)} })
      .then((response) => response.arrayBuffer()).then(() => {})`);
    await waitFor(() => page.evaluate(`sent.some((text) => text.includes('"report"'))`));
    assert.deepEqual(await page.evaluate(LOOK), []);
    await page.evaluate("Rivulet.current.destroy()");
    const sent = (await page.evaluate("sent")) as string[];
    assert.deepEqual(
      sent.filter((text) => /members|signature/.test(text)),
      [],
    );
  });
