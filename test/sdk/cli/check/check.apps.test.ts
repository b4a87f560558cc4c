import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { CheckId } from "#sdk/cli/check/checklist.ts";
import { type Checked, CheckedSite, type SiteOptions } from "#test/support/cli/check-stage.ts";
import { filesIn } from "#test/support/cli/run-cli.ts";
import { fullTest } from "#test/support/full.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";
import { buildWithVite } from "#test/support/vite-app.ts";

const NO_TRANSFER = ["--skip", "transfer"];
const peers = (options: string) =>
  `import { Rivulet } from "@rivulet/sdk/lazy"; window.app = new Rivulet({ ${options} });`;

/** A site whose page is an app that Vite has built. `SIGNAL` in its files is the site's server. */
async function deploy(
  t: TestContext,
  files: Record<string, string>,
  options?: SiteOptions,
): Promise<CheckedSite> {
  const site = await CheckedSite.start(t, options);
  const local = Object.entries(files).map(([name, code]) => [
    name,
    code.replace("SIGNAL", `"${site.server.url}"`),
  ]);
  const dist = await buildWithVite(t, Object.fromEntries(local));
  for (const name of filesIn(dist)) site.put(`/${name}`, readFileSync(join(dist, name)));
  return site;
}

function assertSays({ results, output }: Checked, id: CheckId, status: string, words: RegExp): void {
  const { message, fix = "", ...result } = results.get(id) ?? assert.fail(output);
  assert.equal(result.status, status, output);
  assert.match(`${message} ${fix}`, words);
}

const pathOf = (site: CheckedSite, test: (path: string) => boolean) =>
  [...site.origin.files.keys()].find((path) => path.startsWith("/assets/") && test(path)) ?? assert.fail();

fullTest("a bundled app is checked without flags, and its missing or blocked files are named", async (t) => {
  const site = await deploy(t, { "main.js": peers('signal: SIGNAL, manifest: "/rivulet.json"') });
  site.csp("default-src 'self'; connect-src 'self' SIGNAL");
  const checked = await site.check(...NO_TRANSFER);
  assert.deepEqual(checked.problems, [], checked.output);
  assertSays(checked, "tag", "ok", /assets\/index-.*Valid: signal, manifest\./);
  assertSays(checked, "scripts", "ok", /\d+ chunks.*worker is \/assets\/rivulet-worker-/);
  for (const id of ["manifest", "staleness", "csp", "websocket", "origin", "policy", "stun"] as const)
    assertSays(checked, id, "ok", /./);

  const entry = /src="(.*?)"/.exec(site.text("/index.html"))?.[1];
  site.csp(`script-src ${site.origin.url}${entry}; worker-src 'none'; connect-src 'self'`);
  const blocked = await site.check(...NO_TRANSFER);
  assertSays(blocked, "csp", "failed", /blocks Rivulet's chunks, the engine worker and the WebSocket/);
  site.csp("");

  const worker = /new URL\(.(\/assets\/rivulet-worker.*?\.js)/.exec(site.text(entry ?? ""))?.[1];
  assert.ok(site.origin.files.delete(worker ?? ""));
  assertSays(
    await site.check(...NO_TRANSFER),
    "scripts",
    "warning",
    /rivulet-worker.* HTTP 404.*Deploy all files/,
  );

  // A single-page app's host sends its page in place of a missing file.
  const engine = pathOf(site, (path) => path !== entry && site.text(path).includes("createDataChannel"));
  site.put(engine, site.text("/index.html"));
  const broken = await site.check(...NO_TRANSFER);
  assertSays(broken, "scripts", "failed", new RegExp(`${engine} returned an HTML page`));
  assert.equal(broken.status, 1);
});

fullTest("options are found in a lazy route, and two peers connect with them", async (t) => {
  const site = await deploy(t, {
    "main.js": 'window.onclick = () => import("./route.js");',
    "route.js": 'import("./peers.js");',
    "peers.js": peers("signal: SIGNAL"),
  });
  const checked = await site.check();
  assert.deepEqual(checked.problems, [], checked.output);
  assertSays(checked, "tag", "ok", /assets\/peers-/);
  for (const id of ["scripts", "transfer"] as const) assertSays(checked, id, "ok", /./);
});

fullTest("what an app computes is asked for by its flag, and the other options are still read", async (t) => {
  const options = "signal: config.url, manifest: config.manifest, token: () => config.token, authHeaders: []";
  const site = await deploy(t, { "main.js": peers(options) }, { server: { tokenSecret: TOKEN_SECRET } });
  assertSays(await site.check(), "tag", "failed", /computes the signaling server's URL\. Pass --signal/);

  const flags = ["--signal", site.server.url, ...NO_TRANSFER];
  const partly = await site.check(...flags);
  assert.deepEqual(partly.problems, [], partly.output);
  assertSays(partly, "tag", "ok", /Valid: authHeaders\..*not checked: manifest, token/);
  assertSays(partly, "manifest", "skipped", /computes.*--manifest/);
  assertSays(partly, "token", "skipped", /computes.*--token/);

  const whole = await site.check(...flags, "--manifest", "/rivulet.json", "--token", await signedToken({}));
  for (const id of ["scripts", "manifest", "token"] as const) assertSays(whole, id, "ok", /./);
});

test("a page that uses the script tag's class is checked by the options in its code", async (t) => {
  const site = await CheckedSite.start(t, { server: { tokenSecret: TOKEN_SECRET } });
  const token = await signedToken({});
  const page = (...options: string[]) => {
    const scripts = options.map((one) => `<script>new Rivulet.Rivulet({ ${one} })</script>`);
    site.put("/index.html", `<!doctype html><script src="/rivulet.js"></script>${scripts.join("")}`);
    return site.check(...NO_TRANSFER);
  };
  const signal = `signal: "${site.server.url}"`;
  const checked = await page(`${signal}, token: "${token}"`);
  assert.deepEqual(checked.problems, [], checked.output);
  assertSays(checked, "scripts", "ok", /rivulet\.js and 5 further scripts/);
  assertSays(checked, "token", "ok", /accepts/);
  assert.ok(!checked.output.includes(token));

  assertSays(await page(`${signal}, uplaod: false`), "tag", "failed", /uplaod.*upload/);
  assertSays(await page('signal: "https://127.0.0.1:9"'), "tag", "failed", /ws: or wss:/);
  assertSays(
    await page(signal, 'signal: "ws://127.0.0.1:9/?token=s3cret"'),
    "tag",
    "failed",
    /several.*127\.0\.0\.1:9\/ Pass --signal/,
  );
});

fullTest("a script that does not load is named where Rivulet is not found", async (t) => {
  const site = await CheckedSite.start(t);
  site.put("/index.html", '<!doctype html><script type="module" src="/gone.js"></script>');
  assertSays(await site.check(), "tag", "failed", /not found in its scripts.*gone\.js returned HTTP 404/);
});
