import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf, fullTest } from "#test/support/full.ts";
import { VISITS } from "#test/support/pages/visits.ts";
import { linesOf, openVideoSite, play, SEGMENT_BYTES, SEGMENTS, until, WAYS_IN } from "./support/way-in.ts";

/* The script tag's class and `@rivulet/sdk/lazy` behave alike. */

const PLAIN = '{ signal: "SIGNAL" }';
const announced = 'sent.some(({ type }) => type === "announce")';
const connected = "rivulet.stats.peers.length === 1";

for (const [way, html] of casesOf(Object.entries(WAYS_IN))) {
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

fullTest(
  "the module's members for an engine start one, and its functions open the panel and forget",
  async (t) => {
    const { visit } = await openVideoSite(t);
    const viewer = await visit(WAYS_IN.module('{ signal: "SIGNAL", manifest: "/rivulet.json" }'));
    const { page } = viewer;
    await until(viewer, announced);
    const starting =
      '[rivulet.has("/assets/0.ts"), rivulet.had(), rivulet.company, rivulet.catalogue().entries]';
    assert.deepEqual(await page.evaluate(starting), [false, [], false, []]);
    const read =
      'rivulet.fetchListed("/assets/0.ts").then((response) => response.blob()).then(({ size }) => size)';
    assert.equal(await page.evaluate(read), SEGMENT_BYTES);
    await until(viewer, 'rivulet.has("/assets/0.ts")');

    const hasPanel =
      '[...document.querySelectorAll("*")].some(({ shadowRoot }) => shadowRoot?.querySelector("aside"))';
    assert.equal(await page.evaluate(hasPanel), false);
    await page.evaluate(
      'document.dispatchEvent(new KeyboardEvent("keydown", { altKey: true, shiftKey: true, code: "KeyR" }))',
    );
    await until(viewer, hasPanel);

    const hasAfterReload = async () => {
      await page.reload();
      return page.evaluate('rivulet.ready.then(() => rivulet.availability("/assets/0.ts", 0, 1))');
    };
    await page.evaluate("rivulet.destroy()");
    assert.equal(await hasAfterReload(), "all");
    assert.equal(await page.evaluate("sdk.forget().then(() => rivulet.state)"), "destroyed");
    assert.equal(await hasAfterReload(), "none");
  },
);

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
