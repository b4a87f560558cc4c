import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf, fullTest } from "#test/support/full.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { VISITS } from "#test/support/pages/visits.ts";
import { linesOf, openVideoSite, play, SEGMENT_BYTES, SEGMENTS, until, WAYS_IN } from "./support/way-in.ts";

/* The script tag's class, `@rivulet/sdk/lazy` and `@rivulet/sdk` behave alike. */

const PLAIN = '{ signal: "SIGNAL" }';
const WITH_MANIFEST = '{ signal: "SIGNAL", manifest: "/rivulet.json" }';
const HAS_PANEL =
  '[...document.querySelectorAll("*")].some(({ shadowRoot }) => shadowRoot?.querySelector("aside"))';
const announced = 'sent.some(({ type }) => type === "announce")';
const connected = "rivulet.stats.peers.length === 1";

for (const [way, html] of casesOf([
  ["tag", WAYS_IN.tag],
  ["module", WAYS_IN.module],
] as const)) {
  test(`viewers of a ${way} wait without an engine, meet by streamId, and keep the socket of their first token`, async (t) => {
    const { visit, scripts, stage } = await openVideoSite(t);
    const page = html('{ signal: "SIGNAL", streamId: () => "film", token: async () => "t" + Math.random() }');
    const first = await visit(page);
    await play(first, SEGMENTS.slice(0, 4), "?first");
    await until(first, `${announced} && rivulet.stats.originBytes > 0`);
    assert.deepEqual(scripts(), ["rivulet-waiting-reports.js"]);

    const second = await visit(page);
    await play(second, SEGMENTS.slice(0, 1), "?second");
    for (const viewer of [first, second]) {
      await until(viewer, connected);
      assert.deepEqual(await viewer.page.evaluate("[sockets.length, workers.length]"), [1, 1]);
    }
    assert.deepEqual([...linesOf(first), ...linesOf(second)], []);
    if (way !== "tag") return;
    // A timer loads the advice if no byte has come from the peer by then.
    const expected = [...VISITS["a viewer with a peer"].scripts, "rivulet-advice.js"];
    const others = scripts().filter((name) => !expected.includes(name));
    assert.deepEqual(others, []);

    await first.page.evaluate('rivulet.addManifest("/rivulet.json")');
    await until(
      first,
      'performance.getEntriesByType("resource").some(({ name }) => name.includes("rivulet-site"))',
    );
    assert.equal(stage.origin.log.requests("/sdk/rivulet-core.js").length, 0);
  });
}

for (const [way, html] of Object.entries(WAYS_IN)) {
  fullTest(
    `a ${way}'s instance shares from behind a proxy, and says once that it was destroyed`,
    async (t) => {
      const { visit } = await openVideoSite(t);
      const open = async () => {
        const viewer = await visit(html(PLAIN));
        await viewer.page.evaluate("void (rivulet = new Proxy(rivulet, {}))");
        return viewer;
      };
      const first = await open();
      await first.page.evaluate('rivulet.keep("blob:null/1", new Uint8Array(1))');
      await play(first);
      const second = await open();
      await play(second, SEGMENTS.slice(0, 1));
      for (const viewer of [first, second]) await until(viewer, connected);
      // The service hashes only segments that a viewer has reported.
      await until(first, 'posted.some((body) => body.includes("5.ts"))');
      await play(second, SEGMENTS.slice(1));
      await until(second, `rivulet.stats.peerBytes >= ${SEGMENT_BYTES}`);

      await second.page.evaluate("rivulet.destroy()");
      await play(second);
      assert.match(linesOf(second).join("\n"), /^[^\n]*destroyed Rivulet[^\n]*$/);
      await until(second, "sockets.every(({ readyState }) => readyState > 1)");
    },
  );
}

/** Fetches a file with a new instance, and destroys that. */
async function storeBytesOfNextInstance(viewer: Viewer): Promise<unknown> {
  await viewer.page.evaluate(`
    next = new sdk.Rivulet({ signal: sockets[0].url, manifest: "/rivulet.json" });
    next.ready.then(() => next.fetch("/assets/0.ts")).then((response) => response.blob())`);
  await until(viewer, "next.stats.storeBytes + next.stats.originBytes > 0");
  return viewer.page.evaluate(
    "Promise.all([next.stats.storeBytes, next.destroy()]).then(([bytes]) => bytes)",
  );
}

test("all three have the same members, which start an engine, and open the panel and forget", async (t) => {
  const { visit } = await openVideoSite(t);
  const pages = {
    tag: '<script src="/sdk/rivulet.js" data-signal="SIGNAL" data-manifest="/rivulet.json"></script><script>sdk = Rivulet; rivulet = sdk.current</script>',
    module: WAYS_IN.module(WITH_MANIFEST),
    bundle: WAYS_IN.bundle(WITH_MANIFEST),
  };
  const members = new Set<unknown>();
  for (const [way, html] of Object.entries(pages)) {
    const viewer = await visit(html);
    const { page } = viewer;
    members.add(await page.evaluate("Object.getOwnPropertyNames(rivulet).sort().join()"));
    assert.deepEqual(await page.evaluate('[rivulet.has("/assets/0.ts"), rivulet.company ?? false]'), [
      false,
      false,
    ]);
    await page.evaluate("rivulet.ready");
    const outcome = await page.evaluate(`(async () => [
      (await (await rivulet.fetchListed("/assets/0.ts")).blob()).size,
      await rivulet.adopt("/assets/1.ts", await (await fetch("/assets/1.ts")).bytes()),
      await rivulet.fetchListed("/page.html") === undefined,
      await rivulet.lookUp("/assets/2.ts"),
      await rivulet.isCurrent(),
    ])()`);
    assert.deepEqual(outcome, [SEGMENT_BYTES, SEGMENT_BYTES, true, SEGMENT_BYTES, true], way);
    await until(viewer, 'rivulet.has("/assets/0.ts") && rivulet.has("/assets/1.ts")');

    assert.equal(await page.evaluate(HAS_PANEL), false);
    assert.equal(await page.evaluate(`sdk.panel().then(() => ${HAS_PANEL})`), true, way);

    await page.evaluate("rivulet.destroy()");
    assert.equal(await storeBytesOfNextInstance(viewer), SEGMENT_BYTES, way);
    await page.evaluate("sdk.forget()");
    assert.equal(await storeBytesOfNextInstance(viewer), 0, way);
    assert.deepEqual(linesOf(viewer), []);
  }
  assert.equal(members.size, 1, [...members].join("\n"));
  assert.match([...members].join(), /adopt.*fetchListed.*stats/);
});

fullTest("the module opens the panel on Alt+Shift+R, and forget() destroys its instance", async (t) => {
  const { visit } = await openVideoSite(t);
  const viewer = await visit(WAYS_IN.module(WITH_MANIFEST));
  const { page } = viewer;
  await page.evaluate(
    'document.dispatchEvent(new KeyboardEvent("keydown", { altKey: true, shiftKey: true, code: "KeyR" }))',
  );
  await until(viewer, HAS_PANEL);
  assert.equal(await page.evaluate("sdk.forget().then(() => rivulet.state)"), "destroyed");
});

fullTest(
  "while the module's engine does not load, a lookup ends, and destroy closes its early socket",
  async (t) => {
    const { visit, stage } = await openVideoSite(t);
    stage.origin.faults.set("/sdk/rivulet-core.js", { silent: true });
    const viewer = await visit(WAYS_IN.module('{ signal: "SIGNAL", patienceMs: 1 }'));
    await until(viewer, "sockets.length === 1");
    assert.equal(await viewer.page.evaluate('rivulet.lookUp("/assets/0.ts")'), undefined);
    await viewer.page.evaluate("rivulet.destroy()");
    assert.ok(await viewer.page.evaluate("sockets[0].readyState > 1"));
  },
);
