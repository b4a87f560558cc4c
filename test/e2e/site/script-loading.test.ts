import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, beforeEach, describe, it } from "node:test";
import type { Browser } from "puppeteer-core";
import { VERSION } from "#sdk/base/version.ts";
import { type Firefox, launchFirefox } from "#test/support/firefox.ts";
import { casesOf, fullTest, isFull } from "#test/support/full.ts";
import { openStage, type Stage, type Viewer } from "#test/support/pages/stage.ts";
import { assertRight, fetchAll } from "#test/support/pages/visit.ts";
import { startTestOrigin, type TestOrigin } from "#test/support/test-origin.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";

/* How `rivulet.js` finds and checks the scripts that it loads: the page is on one port, the scripts are on another. */

const DIST = join(root, "packages/sdk/dist");
const built = (name: string) => readFileSync(join(DIST, name), "utf8");
const other = (name: string) => built(name).replaceAll(`"${VERSION}"`, '"9.9.9"');
const refusalOf = (script: string, version = VERSION) =>
  new RegExp(`${script} is not from Rivulet ${version}, .* Update all scripts`);
const hashOf = (text: string) => `sha384-${createHash("sha384").update(text).digest("base64")}`;
const HASH = hashOf(built("rivulet.js"));
const CHECKED = `integrity="${HASH}" crossorigin`;
const NO_MODULEPRELOAD = "<script>DOMTokenList.prototype.supports = () => false</script>";

let stage: Stage;
let cdn: TestOrigin;
let viewer: Viewer;
/** Tests share one tab of each browser, which halves their cost. */
const tabs = new Map<Browser | undefined, Viewer>();
/** The length of the tab's console when the test's page was opened. */
let earlierLines = 0;

const serve = (host: TestOrigin, path: string, text: string) => host.files.set(path, Buffer.from(text));
const options = () => `data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"`;
const tag = (attributes = "", src = `${cdn.url}/rivulet.js`) =>
  `<script src="${src}" ${options()} ${attributes}></script>`;
const policy = (text: string) => `<meta http-equiv="Content-Security-Policy" content="${text}">`;
const consoleLines = () => viewer.console.slice(earlierLines);
const complaints = () => consoleLines().filter((line) => line.startsWith("[rivulet]"));

/** Opens the page, and returns `running` or the message of the error that the engine failed with. */
async function open(html: string, browser?: Browser): Promise<string> {
  serve(
    stage.origin,
    "/test.html",
    `<!doctype html><meta charset="utf-8"><link rel="icon" href="data:,">${html}`,
  );
  viewer =
    tabs.get(browser) ?? (await stage.open("/blank.html", undefined, browser?.defaultBrowserContext()));
  tabs.set(browser, viewer);
  earlierLines = viewer.console.length;
  await viewer.page.goto(`${stage.origin.url}/test.html`);
  const outcome = "(window.own ?? Rivulet.current).ready.then(() => 'running', (error) => error.message)";
  return String(await viewer.page.evaluate(outcome));
}

function opensPanel(): Promise<unknown> {
  return viewer.page.evaluate("Rivulet.panel().then(() => document.querySelector('rivulet-panel') !== null)");
}

async function assertWorks(html: string, browser?: Browser): Promise<void> {
  assert.equal(await open(html, browser), "running");
  assert.equal(await opensPanel(), true);
  assert.deepEqual(consoleLines(), []);
}

describe("rivulet.js", () => {
  let firefox: Firefox | undefined;
  before(async () => {
    [stage, firefox] = await Promise.all([
      openStage({ sizes: { "a.bin": 100_000 } }),
      isFull ? launchFirefox() : undefined,
    ]);
  });
  after(async () => {
    await stage?.close();
    await firefox?.close();
  });
  beforeEach(async () => {
    cdn = await startTestOrigin({
      root: DIST,
      cacheControl: "no-store",
      mounts: { [`/npm/@rivulet/sdk@${VERSION}/dist/`]: DIST },
    });
  });
  afterEach(async () => {
    await viewer.page.goto(`${stage.origin.url}/blank.html`);
    await cdn.close();
  });

  const tamperWith = (name: string) => serve(cdn, `/${name}`, `window.tampered = true;${built(name)}`);

  const BROWSERS = [
    ["Chromium", () => undefined, ""],
    ["a browser without modulepreload", () => undefined, NO_MODULEPRELOAD],
    ["Firefox", () => firefox?.browser, ""],
  ] as const;
  for (const [name, browser, start] of casesOf(BROWSERS)) {
    it(`with integrity loads the engine and the panel by one request each, in ${name}`, async () => {
      await assertWorks(start + tag(CHECKED), browser());
      for (const path of ["/rivulet-site.js", "/rivulet-core.js", "/rivulet-worker.js", "/rivulet-panel.js"])
        assert.equal(cdn.log.requests(path).length, 1, path);
    });

    it(`with integrity runs no changed engine or panel, and the origin serves the page, in ${name}`, async () => {
      tamperWith("rivulet-worker.js");
      tamperWith("rivulet-panel.js");
      assert.match(
        await open(start + tag(CHECKED), browser()),
        /rivulet-worker\.js\S* did not load. Copy .* unmodified/,
      );
      assert.equal(await opensPanel(), false);
      assertRight(stage, await fetchAll(viewer, ["a.bin"]));
      assert.equal(await viewer.page.evaluate("window.tampered"), undefined);
    });
  }

  fullTest("with integrity refuses an engine of which one byte is changed", async () => {
    serve(cdn, "/rivulet-core.js", built("rivulet-core.js").replace(/\n$/, " "));
    assert.match(await open(tag(CHECKED)), /unmodified/);
  });

  fullTest("without integrity takes an engine that its host has rewritten", async () => {
    tamperWith("rivulet-core.js");
    await assertWorks(tag());
    assert.equal(await viewer.page.evaluate("window.tampered"), true);
  });

  for (const missing of casesOf(["core", "site", "worker"]))
    it(`names rivulet-${missing}.js where the site does not serve it, and leaves the page to the origin`, async () => {
      cdn.faults.set(`/rivulet-${missing}.js`, { status: 404 });
      assert.match(await open(tag()), new RegExp(`rivulet-${missing}\\.js\\S* did not load`));
      assertRight(stage, await fetchAll(viewer, ["a.bin"]));
    });

  fullTest("with integrity loads only a viewer's scripts in a viewer's page", async () => {
    const outcome = await open(`<script src="${cdn.url}/rivulet.js" ${CHECKED}></script><script>
      own = new Rivulet.Rivulet({ signal: "${stage.signalUrl}" });
      own.measure(document.createElement("video"));
      own.ready</script>`);
    const requests = ["viewer", "site", "core"].map((name) => cdn.log.requests(`/rivulet-${name}.js`).length);
    assert.deepEqual([outcome, requests, complaints()], ["running", [1, 0, 0], []]);
  });

  fullTest("finds its scripts from the short address that jsDelivr serves itself", async () => {
    serve(cdn, "/npm/@rivulet/sdk", built("rivulet.js"));
    await assertWorks(tag("", `${cdn.url}/npm/@rivulet/sdk`));
  });

  fullTest("finds its scripts from the short address that unpkg redirects", async () => {
    const location = `/npm/@rivulet/sdk@${VERSION}/dist/rivulet.js`;
    cdn.faults.set("/npm/@rivulet/sdk@0", { status: 302, headers: { location } });
    await assertWorks(tag(CHECKED, `${cdn.url}/npm/@rivulet/sdk@0`));
  });

  fullTest("finds its scripts by data-engine when it is renamed itself", async () => {
    serve(stage.origin, "/p2p.js", built("rivulet.js"));
    await assertWorks(tag(`data-engine="${cdn.url}/rivulet-engine.js"`, "/p2p.js"));
  });

  for (const [where, start] of [
    ["first", ""],
    ["after a line without a semicolon", "var before = 1\n"],
  ])
    fullTest(`joined ${where} into a site's own file leaves the site's code as it is`, async () => {
      serve(stage.origin, "/all.js", `${start}${built("rivulet.js")}undeclared = 1`);
      await assertWorks(tag('data-engine="sdk"', "/all.js"));
      assert.equal(await viewer.page.evaluate("undeclared"), 1);
    });

  for (const type of ["text/javascript", "module"])
    fullTest(`works inside the page itself, as ${type}`, async () => {
      await assertWorks(
        `<script type="${type}" ${options()} data-engine="/sdk/">${built("rivulet.js")}</script>`,
      );
    });

  fullTest("as a module takes no block of data for its tag", async () => {
    await assertWorks(
      `<script type="application/json" data-manifest="app">{}</script>${tag('type="module"')}`,
    );
  });

  fullTest("says where it looked for its scripts, and names data-engine", async () => {
    serve(cdn, "/js/all.js", built("rivulet.js"));
    assert.match(await open(tag("", `${cdn.url}/js/all.js`)), /\/js\/rivulet-site\.js.* data-engine/);
  });

  fullTest("names CORS when the host sends no such headers", async () => {
    await cdn.close();
    cdn = await startTestOrigin({ root: DIST, cors: false });
    assert.match(await open(tag()), /by CORS/);
    assertRight(stage, await fetchAll(viewer, ["a.bin"]));
    assert.equal(complaints().length, 1);
  });

  for (const [text, attributes] of [
    ["script-src 'nonce-abc'", 'nonce="abc"'],
    ["script-src 'nonce-abc'", `nonce="abc" ${CHECKED}`],
    ["script-src 'nonce-abc' 'strict-dynamic'", `nonce="abc" ${CHECKED}`],
    [`script-src '${HASH}' 'strict-dynamic'`, CHECKED],
    ["require-trusted-types-for 'script'; trusted-types rivulet", CHECKED],
    ["require-trusted-types-for 'script'; trusted-types 'none'", CHECKED],
  ] as const)
    fullTest(`with ${attributes} does not violate ${text}`.replaceAll(HASH, "sha384-…"), () =>
      assertWorks(policy(text) + tag(attributes)),
    );

  fullTest("runs no engine that Trusted Types keep it from checking, and names the CSP", async () => {
    const html = policy("require-trusted-types-for 'script'; trusted-types 'none'") + tag(CHECKED);
    assert.match(await open(NO_MODULEPRELOAD + html), /in the CSP/);
  });

  fullTest("does not violate strict-dynamic when a trusted script adds it without a nonce", async () => {
    await assertWorks(`${policy("script-src 'nonce-abc' 'strict-dynamic'")}<script nonce="abc">
      const tag = Object.assign(document.createElement("script"), { src: "${cdn.url}/rivulet.js" });
      Object.assign(tag.dataset, { signal: "${stage.signalUrl}", manifest: "/rivulet.json" });
      document.head.append(tag)</script>`);
  });

  fullTest("gives its nonce and data-engine to an instance that the page makes", async () => {
    const outcome = await open(`${policy("script-src 'nonce-abc'")}
      <script nonce="abc" src="${cdn.url}/rivulet.js" data-engine="/sdk/"></script>
      <script nonce="abc">own = new Rivulet.Rivulet({ signal: "${stage.signalUrl}", manifest: "/rivulet.json" })</script>`);
    assert.deepEqual([outcome, consoleLines()], ["running", []]);
  });

  it("refuses a script of another release with one message, and leaves the page to the origin", async () => {
    serve(cdn, "/rivulet-site.js", other("rivulet-site.js"));
    assert.match(await open(tag()), refusalOf("rivulet-site.js"));
    assertRight(stage, await fetchAll(viewer, ["a.bin"]));
    assert.equal(complaints().length, 1);
    assert.deepEqual(cdn.log.requests("/rivulet-diagnosis.js"), []);
    assert.equal(await viewer.page.evaluate("Rivulet.version"), VERSION);
    await viewer.page.evaluate(`localStorage.setItem("rivulet: segments", "1"), Rivulet.forget()`);
    assert.equal(await viewer.page.evaluate("localStorage.length"), 0);
  });

  fullTest("refuses a Service Worker of another release", async (t) => {
    // It would control the later tests' pages.
    t.after(() => tabs.delete(undefined));
    serve(stage.origin, "/rivulet-sw.js", other("rivulet-sw.js"));
    assert.equal(await open(tag('data-worker="/rivulet-sw.js"')), "running");
    await waitFor(() => refusalOf("rivulet-sw.js").test(complaints().join()));
    assert.equal(
      await viewer.page.evaluate("fetch('/assets/a.bin').then((got) => got.blob()).then(({ size }) => size)"),
      100_000,
    );
  });

  fullTest("is refused by a rivulet-early.js of another release", async () => {
    serve(cdn, "/rivulet-early.js", other("rivulet-early.js"));
    await open(`<script src="${cdn.url}/rivulet-early.js"></script>${tag()}`);
    await waitFor(() => refusalOf("rivulet.js", "9.9.9").test(complaints().join()));
  });

  fullTest("is refused by a rivulet-hls.js of another release", async () => {
    serve(cdn, "/hls.js", readFileSync(join(root, "node_modules/hls.js/dist/hls.min.js"), "utf8"));
    serve(cdn, "/rivulet-hls.js", other("rivulet-hls.js"));
    serve(cdn, "/video.m3u8", "#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2,\n1.ts\n#EXT-X-ENDLIST\n");
    await open(`${tag()}<script src="${cdn.url}/hls.js"></script><script src="${cdn.url}/rivulet-hls.js"></script>
      <script>new Hls({ startFragPrefetch: true }).loadSource("${cdn.url}/video.m3u8")</script>`);
    await waitFor(() => refusalOf("rivulet.js", "9.9.9").test(complaints().join()));
  });

  fullTest("leaves it to share() to refuse a worker of another release", async () => {
    serve(stage.origin, "/worker.js", other("rivulet-share-worker.js"));
    await open(tag());
    await viewer.page.evaluate(`import("/sdk/share.js").then(async ({ share }) => {
      window.sent = await share([new File(["text"], "a.txt")], { signal: "${stage.signalUrl}", workerUrl: "/worker.js" });
    })`);
    const outcome = await waitFor(() => viewer.page.evaluate("sent.progress.error?.message"));
    assert.match(String(outcome), refusalOf("rivulet-share-worker.js"));
  });
});
