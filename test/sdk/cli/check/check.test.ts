import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { WebSocketServer } from "ws";
import { CHECK_IDS } from "#sdk/cli/check/checklist.ts";
import { sriHash } from "#sdk/cli/csp-policy.ts";
import { type Checked, CheckedSite, check, noise } from "#test/support/cli/check-stage.ts";
import { plant, runCli } from "#test/support/cli/run-cli.ts";
import { setVariable } from "#test/support/cli/set-variable.ts";
import { fullTest } from "#test/support/full.ts";
import { httpUrl } from "#test/support/signaling/running-server.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";

const NO_TRANSFER = ["--skip", "transfer"];

function assertFine({ problems, output, status, results }: Checked, ...ids: (typeof CHECK_IDS)[number][]) {
  assert.deepEqual(problems, [], output);
  assert.equal(status, 0);
  for (const id of ids) assert.equal(results.get(id)?.status, "ok", output);
}

test("a prepared site passes, also under a policy that gives a small audience no peers", async (t) => {
  const policyFile = join(plant(t, { "policy.json": '{"*": {"minViewers": 50}}' }), "policy.json");
  const site = await CheckedSite.start(t, { server: { policyFile } });
  site.csp("default-src 'self'; connect-src 'self' SIGNAL");
  const checked = await site.check();
  const all = CHECK_IDS.filter((id) => !["playlist", "segment-hashes"].includes(id));
  assert.deepEqual([...checked.results.keys()], all);
  assertFine(checked, ...all.filter((id) => !["cors", "turn", "relay"].includes(id)));
  assert.match(checked.results.get("policy")?.message ?? "", /from 50 viewers/);
  assert.match(checked.output, /\n\{"type":"summary","ok":18,"warning":0,"failed":0,"skipped":3\}\n$/);
  assert.deepEqual((await site.server.status()).sites, []);
});

fullTest("the untouched output of `rivulet prepare` passes, whatever its options", async (t) => {
  for (const args of [[], ["--mark", "--split"], ["--base", "/docs/", "--set", "patience-ms=900"]]) {
    const page = '<!doctype html><title>x</title><a href="b.html">b</a>';
    const next = { "b.html": `${page}<img src="a.jpg">`, "a.jpg": noise("a", 299_000) };
    const folder = plant(t, { "index.html": page, ...next, _headers: "x" });
    const site = await CheckedSite.start(t);
    const { stdout } = await runCli(["prepare", folder, "--signal", site.server.url, "--no-cache", ...args]);
    assert.match(stdout, /rivulet check URL/);
    const base = args.includes("--base") ? "/docs/" : "/";
    const faults = { [`${base}_headers`]: { status: 404 } };
    const host = await site.cdn({ files: new Map(), mounts: { [base]: folder }, compress: true, faults });
    assertFine(
      await check(host.url + base),
      "scripts",
      "service-worker",
      "staleness",
      "ranges",
      "transfer",
      "savings",
    );
  }
});

fullTest("a CDN, integrity, a nonce, Trusted Types and an own Service Worker raise no alarm", async (t) => {
  const site = await CheckedSite.start(t);
  const cdn = await site.cdn({ compress: true, cacheControl: "max-age=600" });
  site.edit("/index.html", "/photo.jpg", `${cdn.url}/photo.jpg`);
  site.put("/sw/own.js", 'importScripts("../rivulet-sw.js");');
  site.headers("/sw/own.js", { "Service-Worker-Allowed": "/" });
  const integrity = sriHash("sha384", site.text("/rivulet.js"));
  const attributes = { src: `${cdn.url}/rivulet.js`, integrity, crossorigin: "", nonce: "abc" };
  const data = { "data-manifest": `${cdn.url}/rivulet.json`, "data-worker": "/sw/own.js" };
  for (const [name, value] of Object.entries({ ...attributes, ...data })) site.attribute(name, value);
  site.csp(
    `script-src 'nonce-abc' 'strict-dynamic'; connect-src SIGNAL ${cdn.url}; require-trusted-types-for 'script'; trusted-types rivulet`,
  );
  site.edit("/index.html", "<img src", `<img loading="lazy" data-rivulet="${cdn.url}/alps.jpg"><img src`);
  assertFine(await site.check(...NO_TRANSFER), "scripts", "service-worker", "cors", "csp");
});

fullTest("a page that imports the module is checked with a signed manifest of the service", async (t) => {
  const site = await CheckedSite.start(t, { origin: { cors: true } });
  await site.startServer({ origins: [site.origin.url], manifestAllowPrivate: true });
  site.put("/index.html", "<!doctype html><p>");
  const { x } = (await (await fetch(httpUrl(site.server, "/manifest-key"))).json()) as { x: string };
  const manifest = httpUrl(site.server, `/manifest?url=${site.origin.url}/big.bin`);
  const args = ["--signal", site.server.url, "--manifest", manifest, ...NO_TRANSFER];
  assertFine(await site.check(...args, `--manifest-key=${x}`), "manifest", "staleness", "cors");
  assert.deepEqual((await site.check(...args, "--manifest-key", "A".repeat(43))).problems, [
    "failed manifest",
  ]);
});

fullTest("a Service Worker for another scope does not compete, and none is said to run", async (t) => {
  const site = await CheckedSite.start(t);
  site.put("/push.js", "");
  site.edit(
    "/index.html",
    "<body>",
    '<script>navigator.serviceWorker.register("/push.js", { scope: "/push/" })</script>',
  );
  const checked = await site.check(...NO_TRANSFER);
  assertFine(checked, "service-worker");
  assert.doesNotMatch(checked.output, /controls/);
});

fullTest("a precache list is named only if its hash of the page is wrong", async (t) => {
  const site = await CheckedSite.start(t);
  site.attribute("data-worker", "/sw.js");
  site.put("/sw.js", 'importScripts("/rivulet-sw.js"); importScripts("./assets.js"); fetch("ngsw.json");');
  const lists = {
    "/assets.js": (page: string) => [{ hash: sriHash("sha256", page), url: "index.html" }],
    "/ngsw.json": (page: string) => ({ "/index.html": createHash("sha1").update(page).digest("hex") }),
  };
  for (const [path, listOf] of Object.entries(lists)) {
    site.put(path, JSON.stringify(listOf("before"), null, 2));
    const { results } = await site.check(...NO_TRANSFER);
    assert.equal(
      results.get("service-worker")?.message,
      `${path} lists a hash that this page does not have.`,
    );
    site.put(path, JSON.stringify(listOf(site.text("/index.html"))).replaceAll("+", "\\u002B"));
    assertFine(await site.check(...NO_TRANSFER), "service-worker");
  }
});

const STREAM = {
  "master.m3u8": "#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=1\nlow/index.m3u8\n",
  "low/index.m3u8": "#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2,\n0.ts\n#EXT-X-ENDLIST\n",
  "ranges.m3u8":
    "#EXTM3U\n#EXT-X-TARGETDURATION:2\n#EXTINF:2,\n#EXT-X-BYTERANGE:70000@99\nlow/0.ts\n#EXT-X-ENDLIST\n",
  "low/0.ts": noise("segment", 150_000),
  "low/init.mp4": noise("init", 900),
  "low/1.m4s": noise("media", 9000),
  "dash.mpd": `<?xml version="1.0"?><MPD xmlns="urn:mpeg:dash:schema:mpd:2011" type="static" mediaPresentationDuration="PT2S">
    <Period><AdaptationSet mimeType="video/mp4">
    <SegmentTemplate initialization="$RepresentationID$/init.mp4" media="$RepresentationID$/$Number$.m4s" duration="2"/>
    <Representation id="low" bandwidth="1"/></AdaptationSet></Period></MPD>`,
};

fullTest("a playlist is followed to a segment, its CORS and its hashes", async (t) => {
  const site = await CheckedSite.start(t);
  site.attribute("data-manifest", undefined);
  const root = plant(t, STREAM);
  const cdn = await site.cdn({ files: new Map(), root });
  const play = (name = "master.m3u8") => site.check("--playlist", `${cdn.url}/${name}`, ...NO_TRANSFER);
  assert.deepEqual((await play()).problems, ["failed segment-hashes"]);
  assert.deepEqual((await play("low/0.ts")).problems, ["failed playlist"]);

  await runCli(["manifest", root, "--no-cache", "--out", join(root, "rivulet.json")]);
  assertFine(await play(), "playlist", "segment-hashes", "cors");
  cdn.files.set("/low/0.ts", noise("encoded again", 150_000));
  assert.deepEqual((await play()).problems, ["failed segment-hashes"]);
  cdn.files.clear();
  cdn.faults.set("/low/0.ts", { headers: { "Cache-Control": "private" } });
  assert.match((await play()).results.get("segment-hashes")?.message ?? "", /has "Cache-Control: private"/);
  cdn.faults.clear();

  const chunked = STREAM["dash.mpd"]
    .replace("static", "dynamic")
    .replace("media=", 'availabilityTimeComplete="false" $&');
  cdn.files.set("/chunked.mpd", Buffer.from(chunked));
  assert.ok((await play("chunked.mpd")).problems.includes("warning playlist"));
  const delayed = async (seconds: number) => {
    const attributes = `"dynamic" suggestedPresentationDelay="PT${seconds}S"`;
    cdn.files.set("/live.mpd", Buffer.from(STREAM["dash.mpd"].replace('"static"', attributes)));
    return (await play("live.mpd")).results.get("playlist")?.message ?? "";
  };
  // ffmpeg suggests one segment.
  assert.match(await delayed(2), /close to the live edge/);
  assert.match(await delayed(8), /loaded the segment/);

  cdn.faults.set("/rivulet.json", { status: 404 });
  await site.startServer({ origins: [cdn.url], manifestAllowPrivate: true });
  for (const name of ["master.m3u8", "ranges.m3u8", "dash.mpd"])
    assertFine(await play(name), "segment-hashes");
  site.csp(`connect-src SIGNAL ${cdn.url}`);
  assert.match((await play()).results.get("csp")?.message ?? "", /blocks the manifest service\.$/);
  site.origin.faults.clear();
  cdn.faults.set("/low/0.ts", { headers: { "Access-Control-Allow-Origin": "null" } });
  assert.deepEqual((await play()).problems, ["failed cors"]);
});

test("a token reaches only the signaling server, and no secret is printed", async (t) => {
  const site = await CheckedSite.start(t, { server: { tokenSecret: TOKEN_SECRET } });
  const token = await signedToken({});
  site.attribute("data-manifest", "/rivulet.json?signature=s3cret");
  const url = `${site.origin.url.replace("//", "//ann:passw0rd@")}/?session=s3cret`;
  const { problems, output } = await check(url, "--token", token, ...NO_TRANSFER);
  assert.deepEqual(problems, ["warning token"]);
  assert.doesNotMatch(output, new RegExp(`s3cret|passw0rd|${token}`));
  const sent = JSON.stringify(site.origin.log.requests());
  assert.ok(sent.includes(btoa("ann:passw0rd")) && !sent.includes(token));
});

fullTest("a token from the environment goes only to a server that the user named", async (t) => {
  const site = await CheckedSite.start(t, { server: { tokenSecret: TOKEN_SECRET } });
  setVariable(t, "RIVULET_TOKEN", await signedToken({}));
  assert.match((await site.check(...NO_TRANSFER)).output, /token-missing/);
  assert.match(
    (await site.check("--signal", site.server.url, ...NO_TRANSFER)).output,
    /requires a token, and the tag has none/,
  );
});

fullTest(
  "a password is not sent to another host, and a token that a server echoes is not printed",
  async (t) => {
    const site = await CheckedSite.start(t);
    const cdn = await site.cdn();
    site.origin.faults.set("/big.bin", { status: 302, headers: { Location: `${cdn.url}/big.bin` } });
    new WebSocketServer({ server: cdn.server }).on("connection", (socket, { url = "" }) =>
      socket.send(
        JSON.stringify({ type: "error", code: "token-invalid", message: `\x1b[2J${url.slice(8)}` }),
      ),
    );
    site.attribute("data-signal", cdn.url.replace("http", "ws"));
    site.attribute("data-token", "s3cret/+token");
    const url = site.origin.url.replace("//", "//ann:passw0rd@");
    const { stdout } = await runCli(["check", url, "--timeout", "120"]);
    assert.match(stdout, /\(token-invalid\): <U\+001B>\[2J… Fix/);
    assert.ok(cdn.log.requests().length > 0);
    for (const { headers } of cdn.log.requests()) assert.equal(headers.authorization, undefined);
  },
);

fullTest("a token for one content skips the transfer, and is no failure", async (t) => {
  const site = await CheckedSite.start(t, { server: { tokenSecret: TOKEN_SECRET } });
  const content = Buffer.from(sriHash("sha256", site.text("/rivulet.json")).slice(7), "base64").toString(
    "hex",
  );
  site.attribute("data-token", await signedToken({ contents: [content] }));
  const checked = await site.check();
  assertFine(checked, "token");
  assert.match(checked.results.get("transfer")?.message ?? "", /allows no test swarm/);
});

fullTest("silent, stalled and endless responses, and a slow regular expression, all end", async (t) => {
  const site = await CheckedSite.start(t);
  const problems = async () => (await check(site.origin.url, "--timeout", "2", ...NO_TRANSFER)).problems;
  for (const fault of [{ silent: true }, { stallAfterBytes: 9 }, { cutAfterBytes: 9 }]) {
    site.origin.faults.set("/", fault);
    assert.deepEqual(await problems(), ["failed page"]);
  }
  site.origin.faults.clear();
  const bomb = gzipSync(Buffer.alloc(2 ** 24));
  site.put("/photo.jpg", Buffer.concat(Array.from({ length: 600 }, () => bomb)));
  site.headers("/photo.jpg", { "Content-Encoding": "gzip" });
  assert.match((await site.check(...NO_TRANSFER)).results.get("staleness")?.message ?? "", /^Other bytes/);
  site.attribute("data-ignore-path", "(a+)+b");
  site.edit("/index.html", "/photo.jpg", `/${"a".repeat(60)}`);
  // Matching gets a quarter of the timeout.
  assert.deepEqual((await site.check("--timeout", "16", ...NO_TRANSFER)).problems, ["failed manifest"]);
});

test("wrong usage ends with 2, and repeats no secret", async () => {
  const url = "http://127.0.0.1:9/";
  for (const args of [
    [],
    [url, url],
    ["./dist"],
    ["ftp://127.0.0.1/"],
    [url, "--skip", "stum"],
    [url, "--timeout", "0"],
    [url, "--playlist", "file:///a.m3u8"],
    [url, "--manifest-key", "short"],
    [url, "--signal", "https://127.0.0.1/?token=s3cret"],
    [url, "--ice", "turm:ann:s3cret@127.0.0.1"],
  ]) {
    const { status, stdout, stderr } = await runCli(["check", ...args]);
    assert.deepEqual([status, stdout], [2, ""], args.join(" "));
    assert.doesNotMatch(stderr, /s3cret/);
  }
});

test("the docs explain every check", () => {
  const docs = readFileSync(new URL("../../../../docs/reference/cli-output.md", import.meta.url), "utf8");
  for (const id of CHECK_IDS) assert.match(docs, new RegExp(`^\\| \`${id}\` `, "m"));
});
