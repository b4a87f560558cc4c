import assert from "node:assert/strict";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, type TestContext, test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import type { Page } from "puppeteer-core";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import type { SignalingOptions, SignalingServer } from "#signaling/index.ts";
import { bytes, percent } from "#signaling/services/status/page/format.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { fullTest } from "../../support/full.ts";
import { blankPage, openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { fetchAll, stats } from "../../support/pages/visit.ts";
import { identity } from "../../support/signaling/identities.ts";
import { type ReportFields, reportOf } from "../../support/signaling/reports.ts";
import { httpUrl, runningServer } from "../../support/signaling/running-server.ts";
import { TestClient } from "../../support/signaling/test-client.ts";
import { waitFor } from "../../support/wait-for.ts";

/** As `openssl rand -base64` may make one. */
const TOKEN = "a+b/c=";
let stage: Stage;

before(async () => {
  stage = await openStage({ sizes: { "a.bin": 700_000, "b.bin": 300_000 }, signaling: false });
});
after(() => stage.close());

function serve(t: TestContext, options: Partial<SignalingOptions> = {}): Promise<SignalingServer> {
  return runningServer(t, { metricsToken: TOKEN, reportMs: 200, ...options });
}

async function visit(t: TestContext, server: SignalingServer, path: string) {
  const viewer = await stage.open("/blank.html");
  t.after(() => viewer.close());
  const requests: string[] = [];
  viewer.page.on("request", (request) => void requests.push(request.url()));
  await viewer.page.goto(httpUrl(server, path));
  return { ...viewer, requests };
}

function texts(page: Page, selector: string): Promise<string[]> {
  return page.$$eval(selector, (found) => found.map((element) => element.textContent ?? ""));
}

async function shows(page: Page, selector: string, pattern: RegExp): Promise<void> {
  await waitFor(() => texts(page, selector), {
    until: (seen) => pattern.test(seen.join("|").replaceAll("\u00a0", " ")),
    otherwise: `${selector} does not match ${pattern}`,
  });
}

/** Two pages, because a title that only one has played is not shown. */
async function report(server: SignalingServer, origin: string, fields: ReportFields): Promise<void> {
  const { viewers } = (await server.status()).totals;
  for (const page of [1, 2]) {
    const client = await TestClient.connect(server.url, { origin });
    client.send({ type: "hello", version: SIGNAL_VERSION, ...identity(viewers + page) });
    await client.next("welcome");
    client.send(reportOf(fields));
  }
  await waitFor(async () => (await server.status()).totals.viewers === viewers + 2);
}

async function openViewer(t: TestContext, path: string, html: string): Promise<Viewer> {
  stage.origin.files.set(path, new TextEncoder().encode(html));
  const viewer = await stage.open(path);
  t.after(() => viewer.close());
  await viewer.page.waitForFunction("window.Rivulet?.current");
  return viewer;
}

test("the page's totals are the sum of the stats of a script tag's viewer and a module's", async (t) => {
  const server = await serve(t);
  const tag = await openViewer(t, "/tag.html", blankPage(server.url, 'data-patience-ms="0"'));
  await fetchAll(tag, ["a.bin"]);
  const options = {
    signal: server.url,
    manifest: "/rivulet.json",
    patienceMs: 60_000,
    minBytesPerSecond: 1000,
  };
  const module = await openViewer(
    t,
    "/module.html",
    `<!doctype html><script type="module">import { Rivulet } from "/sdk/index.js";
    window.Rivulet = { current: new Rivulet(${JSON.stringify(options)}) };</script>`,
  );
  t.after(holdResponses(stage.origin, "/assets/a.bin"));
  await fetchAll(module, ["a.bin"]);
  await fetchAll(tag, ["b.bin"]);

  const names = ["originBytes", "originDecodedBytes", "peerBytes", "storeBytes", "uploadedBytes"] as const;
  const both = async () => {
    const [first, second] = [await stats(tag), await stats(module)];
    const { totals } = await server.status();
    const originBytes = Object.values(totals.originBytes).reduce((sum, value) => sum + value);
    return {
      counted: names.map((name) => first[name] + second[name]),
      reported: names.map((name) => ({ ...totals, originBytes })[name]),
    };
  };
  const isComplete = ([, decoded = 0, peers = 0, , uploaded = 0]: number[]) =>
    decoded + peers >= 1_700_000 && uploaded >= peers;
  const { counted } = await waitFor(both, {
    until: ({ counted, reported }) => isComplete(counted) && isDeepStrictEqual(counted, reported),
  });
  const [origin = 0, decoded = 0, peers = 0, store = 0, uploaded = 0] = counted;
  assert.equal(peers, 700_000);

  const { page, requests, console } = await visit(t, server, `/status#token=${TOKEN}`);
  await page.waitForSelector(".totals");
  const shown = ["2", percent(peers / (decoded + peers + store)), bytes(origin), bytes(uploaded)];
  assert.deepEqual((await texts(page, ".totals .value")).slice(0, 4), shown);
  assert.deepEqual(await texts(page, ".sites a"), [stage.origin.url]);
  assert.equal((await page.$$("canvas")).length, 2);
  assert.equal(page.url(), httpUrl(server, "/status"));
  const paths = requests.filter((url) => !url.startsWith("data:")).map((url) => url.replace(/#.*/, ""));
  assert.deepEqual([...new Set(paths)], [httpUrl(server, "/status"), httpUrl(server, "/status.json")]);
  assert.deepEqual(console, []);
});

fullTest("the page leaves out what is zero or empty, except for the offload and the stalls", async (t) => {
  const server = await serve(t, { origins: [stage.origin.url], manifestAllowPrivate: true });
  await report(server, "https://a.example", {});
  const { page } = await visit(t, server, `/status#token=${TOKEN}`);
  await shows(page, ".stat > *", /^Viewers now\|2\|2 visits$/);
  assert.deepEqual(await texts(page, ".offload, .quality, .service, .titles"), []);
  assert.deepEqual(await texts(page, ".sites thead th"), ["Site and policy", "Viewers", "Visits"]);

  await report(server, "https://b.example", { originBytes: { alone: 500 }, quality: { playedMs: 100 } });
  await page.reload();
  await shows(page, ".stat .value", /^4\|0 %\|1.00 kB\|No stalls$/);
  assert.doesNotMatch((await texts(page, "dd, td")).join("|"), /–|(^|\|)0(?!\s%)/);
});

fullTest(
  "the page begins with the causes that open pages report, the most frequent first, and with no unknown one",
  async (t) => {
    const server = await serve(t);
    for (const cause of ["adapter-missing", "plain-video", "plain-video", "run this command"])
      await report(server, "https://www.example", { cause } as ReportFields);
    const { page } = await visit(t, server, "/status");
    await page.locator("input[type=password]").fill(TOKEN);
    await page.keyboard.press("Enter");
    await shows(
      page,
      ".alerts + .causes li",
      /^[^|]*plain video file.*4 of 8 viewers[^|]*\|[^|]*adapter.2 of 8 viewers[^|]*$/,
    );
  },
);

test("hostile names stay text, in a narrow window too, and their rows filter the page", async (t) => {
  const server = await serve(t);
  const title = `<img src=x onerror=alert(1)></script>&site=x"'${"W".repeat(140)}`;
  await report(server, "https://a.example", { title, peerBytes: 3000, originBytes: { "no-route": 1000 } });
  await report(server, "https://b.example", { title: "plain", originBytes: { alone: 500 } });
  const site = "<svg onload=alert(1)>";
  const { page, console } = await visit(t, server, `/status?site=${encodeURIComponent(site)}#token=${TOKEN}`);
  await page.setViewport({ width: 320, height: 640 });
  await shows(page, "h2", /No viewers in the last hour/);
  assert.deepEqual(await texts(page, "h1"), [site]);

  await page.click(".parents a");
  await shows(page, ".totals .value", /^4\|67 %/);
  await page.focus(".titles a");
  await page.keyboard.press("Enter");
  await shows(page, ".totals .value", /^2\|75 %/);
  assert.deepEqual(await texts(page, "h1:focus"), [title]);
  await shows(page, ".reasons .largest", /No route to peers.*STUN/);
  assert.deepEqual(await texts(page, "main :is(img, svg, script)"), []);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 320);
  await page.goBack();
  await shows(page, "h1", /^All sites$/);
  assert.deepEqual(console, []);
});

fullTest("the form refuses wrong tokens, and a reload keeps the right one until sign-out", async (t) => {
  const server = await serve(t);
  const { page, requests } = await visit(t, server, "/status");
  await page.waitForSelector("input:focus");
  for (const wrong of ["wrong", "пароль"]) {
    await page.keyboard.type(`${wrong}\n`);
    await shows(page, "#complaint", /rejected/);
  }
  await page.keyboard.type(`${TOKEN}\n`);
  await page.waitForSelector(".empty");
  await page.reload();
  await page.waitForSelector(".empty");
  await page.click("button::-p-text(Sign out)");
  await page.reload();
  await page.waitForSelector("input");
  await page.evaluate((token) => location.assign(`#token=${encodeURIComponent(token)}`), TOKEN);
  await page.waitForSelector(".empty");
  assert.equal(await page.evaluate(() => location.hash), "");
  assert.deepEqual(
    requests.filter((url) => url.includes("?")),
    [],
  );
});

fullTest("under a path prefix the page works, and stores no token", async (t) => {
  const server = await serve(t, { basePath: "/rivulet" });
  const { page } = await visit(t, server, `/rivulet/status/#token=${TOKEN}`);
  await page.waitForSelector(".empty");
  assert.equal(await page.evaluate(() => sessionStorage.length + localStorage.length), 0);
});

fullTest("the signaling URL leads a browser to the status page, also under a path prefix", async (t) => {
  const server = await serve(t, { basePath: "/rivulet" });
  for (const [path, base] of Object.entries({ "/": "", "/rivulet": "/rivulet", "/rivulet/?a": "/rivulet" })) {
    const { page, console } = await visit(t, server, path);
    assert.deepEqual(await texts(page, "code"), [server.url + base]);
    assert.deepEqual(console, []);
    await page.click("a");
    await page.waitForSelector("input");
    assert.equal(page.url(), httpUrl(server, `${base}/status`));
  }
});

fullTest("without a token the page says how to set one", async (t) => {
  const { page } = await visit(t, await runningServer(t), "/status");
  await shows(page, "pre", /--metrics-token-file/);
});

fullTest(
  "the page follows the policy file and its errors, and keeps its data while the server is down",
  async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "rivulet-status-"));
    t.after(() => rm(folder, { recursive: true }));
    const policyFile = join(folder, "policy.json");
    await writeFile(policyFile, '{ "*": { "sharePercent": 25, "uploads": false } }');
    const server = await serve(t, { policyFile });
    await report(server, "https://a.example", { peerBytes: 1000 });
    const { page } = await visit(t, server, `/status#token=${TOKEN}`);
    await shows(page, ".policy", /^Peers on · 25 % of visitors · no uploads$/);

    await page.focus(".sites a");
    await writeFile(policyFile, '{ "*": { "mode": "<b>" } }');
    await shows(page, ".alerts", /policy file failed to load.*line 1/);
    assert.deepEqual(await texts(page, "a:focus"), ["https://a.example"]);

    await server.close();
    await shows(page, ".alerts", /unreachable/);
    await shows(page, ".verdict h2", /100 % of 2.00 kB/);
    await serve(t, { port: server.port });
    await page.waitForSelector(".empty");
    assert.deepEqual(await texts(page, ".alerts"), [""]);
  },
);
