import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { WebSocketServer } from "ws";
import { VERSION } from "#sdk/base/version.ts";
import type { CheckId } from "#sdk/cli/check/checklist.ts";
import { sriHash } from "#sdk/cli/csp-policy.ts";
import {
  ATTRIBUTES,
  KINDS,
  METHODS,
  readStun,
  writeAddress,
  writeStun,
} from "#sdk/platform/node/stun-message.ts";
import { CheckedSite, noise, type SiteOptions } from "#test/support/cli/check-stage.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { casesOf } from "#test/support/full.ts";
import { OWN_HOST } from "#test/support/own-host.ts";
import { runningServer } from "#test/support/signaling/running-server.ts";
import { signedToken, TOKEN_SECRET } from "#test/support/signaling/tokens.ts";

type Mistake = readonly [
  mistake: string,
  /** The only line that is neither ok nor skipped. */
  problem: `${"failed" | "warning"} ${CheckId}`,
  /** In its message and fix. */
  says: RegExp,
  make: (site: CheckedSite) => unknown,
  options?: SiteOptions,
];

const nothing = () => {};
const WITHHELD_TURN = { server: { turnUrls: ["turn:127.0.0.1:9"], turnSecret: "north" } };
const WITH_TOKENS = { server: { tokenSecret: TOKEN_SECRET } };
const remove = (path: string) => (site: CheckedSite) => site.origin.files.delete(path);
const csp = (policy: string) => (site: CheckedSite) => site.csp(policy);
const attribute = (name: string, value?: string) => (site: CheckedSite) => site.attribute(name, value);
const headers = (path: string, sent: Record<string, string>) => (site: CheckedSite) =>
  site.headers(path, sent);
const redirect = (path: string, Location: string) => (site: CheckedSite) =>
  site.origin.faults.set(path, { status: 302, headers: { Location } });
const policy = (fields: object) => (site: CheckedSite) => {
  const folder = plant(site.t, { "policy.json": JSON.stringify({ [site.origin.url]: fields }) });
  return site.startServer({ policyFile: join(folder, "policy.json") });
};

/** Moves scripts, manifest and files to another host. */
async function useCdn(site: CheckedSite, cors: boolean) {
  const cdn = await site.cdn({ cors });
  site.attribute("src", `${cdn.url}/rivulet.js`);
  site.attribute("data-manifest", `${cdn.url}/rivulet.json`);
  site.edit("/index.html", "/photo.jpg", `${cdn.url}/photo.jpg`);
  return cdn;
}

async function proxyWithoutUpgrade(site: CheckedSite) {
  const upstream = site.server.url.replace("ws:", "http:");
  const proxy = createServer((_, response) =>
    request(upstream, (got) => got.pipe(response.writeHead(got.statusCode ?? 502))).end(),
  ).listen(0, "127.0.0.1");
  site.t.after(() => proxy.close().closeAllConnections());
  await once(proxy, "listening");
  site.attribute("data-signal", `ws://127.0.0.1:${(proxy.address() as AddressInfo).port}`);
}

/** A STUN server that reports this address, or stays silent. */
async function stunServer(site: CheckedSite, ip?: string) {
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  site.t.after(() => void socket.close());
  socket.on("message", (bytes, from) => {
    const id = readStun(bytes)?.id;
    if (!id || !ip) return;
    const mapped = [ATTRIBUTES.mapped, writeAddress({ ip, port: 4000 }, id)] as const;
    socket.send(writeStun({ type: METHODS.binding | KINDS.success, id }, [mapped]), from.port, from.address);
  });
  await once(socket, "listening");
  await site.startServer({ stunUrls: [`stun:127.0.0.1:${socket.address().port}`] });
}

/** The second port is bound to another address than the one in the STUN URL. */
async function closedAltPort(site: CheckedSite) {
  const { stunPort } = await runningServer(site.t, { stunPort: 0, stunListen: ["127.0.0.1"] });
  await site.startServer({
    stunUrls: [`stun:127.0.0.1:${stunPort}`],
    stunAltPort: 0,
    stunListen: [OWN_HOST],
  });
}

// biome-ignore format: one mistake on a line
const COMMON: readonly Mistake[] = [
  ["no tag", "failed tag", /rivulet prepare.*--signal/, (site) => site.put("/index.html", "<!doctype html><p>")],
  ["no engine script", "failed scripts", /rivulet-core\.js returned HTTP 404/, remove("/rivulet-core.js")],
  ["no script for viewers", "failed scripts", /rivulet-viewer\.js returned HTTP 404/, remove("/rivulet-viewer.js")],
  ["no manifest", "failed manifest", /HTTP 404/, remove("/rivulet.json")],
  ["a file of the same size with other bytes", "failed staleness", /Other bytes.*photo\.jpg/, (site) => site.put("/photo.jpg", noise("other", 70_000))],
  ["no range support", "failed ranges", /HTTP 200.*big\.bin/, nothing, { origin: { ranges: false } }],
  ["a CDN without CORS", "failed cors", /Access-Control-Allow-Origin: http:\/\/127/, (site) => useCdn(site, false)],
  ["a CSP without the signaling server", "failed csp", /WebSocket.*Add ws:\/\/127\S+ to default-src/, csp("default-src 'self'")],
  ["a proxy that drops the upgrade", "failed websocket", /drops the Upgrade header/, proxyWithoutUpgrade],
  ["another allowed origin", "failed origin", /--allow-origin http:\/\/127/, nothing, { server: { allowOrigins: ["http://localhost:1"] } }],
  ["no token", "failed token", /token-missing/, nothing, WITH_TOKENS],
  ["a policy that is off", "warning policy", /turns peers off/, policy({ mode: "off" })],
  ["no STUN server", "warning stun", /--stun-port/, nothing, { server: { stunPort: undefined, stunListen: [] } }],
];

// biome-ignore format: one mistake on a line
const OTHERS: readonly Mistake[] = [
  ["a closed second STUN port", "warning stun", /cannot detect their kind of NAT.*Open UDP port/, closedAltPort],
  ["no page", "failed page", /HTTP 404/, remove("/index.html")],
  ["a redirect loop", "failed page", /redirects more than/, redirect("/", "/")],
  ["a redirect to a file", "failed page", /not an HTTP URL/, redirect("/", "file:///nothing")],
  ["an image as the page", "failed page", /image\/jpeg, not HTML/, redirect("/", "/photo.jpg")],
  ["a misspelled attribute", "failed tag", /Did you mean data-patience-ms/, attribute("data-patiance-ms", "1")],
  ["an invalid value", "failed tag", /^data-max-slowdown must be/, attribute("data-max-slowdown", "fast")],
  ["an https: signaling URL", "failed tag", /^data-signal must be/, attribute("data-signal", "https://127.0.0.1:9")],
  ["no data-signal", "failed tag", /^data-signal .* is missing/, attribute("data-signal")],
  ["TURN in data-ice", "warning tag", /STUN servers only/, attribute("data-ice", "turn:127.0.0.1:9")],
  ["a tag that a consent tool holds back", "warning tag", /text\/plain/, attribute("type", "text/plain")],
  ["a wrong base path", "failed scripts", /--base/, nothing, { prepare: ["--base", "/docs/"] }],
  ["the app's page in place of the engine", "failed scripts", /an HTML page/, (site) => site.put("/rivulet-core.js", site.text("/index.html"))],
  ["a wrong MIME type", "failed scripts", /text\/javascript/, headers("/rivulet-core.js", { "Content-Type": "text/plain" })],
  ["an engine of another release", "failed scripts", /is of 9\.9\.9/, (site) => site.edit("/rivulet-core.js", `"${VERSION}"`, '"9.9.9"')],
  ["an engine that was minified again", "warning scripts", /minification/, (site) => site.edit("/rivulet-core.js", /$/, ";")],
  ["an outdated integrity", "failed scripts", /integrity="sha384-/, attribute("integrity", sriHash("sha384", "old"))],
  ["a modified engine under integrity", "failed scripts", /integrity blocks it/, (site) => { site.attribute("integrity", sriHash("sha256", site.text("/rivulet.js"))); site.edit("/rivulet-core.js", /$/, ";"); }],
  ["integrity without crossorigin", "failed scripts", /Add crossorigin/, async (site) => { await useCdn(site, true); site.attribute("integrity", sriHash("sha256", site.text("/rivulet.js"))); }],
  ["a CDN that is down", "failed scripts", /connection was refused/, async (site) => (await useCdn(site, true)).faults.set("*", { status: 302, headers: { Location: `http://127.0.0.1:${await freePort()}/` } })],
  ["a false Content-Encoding", "failed scripts", /not compressed as/, headers("/rivulet.js", { "Content-Encoding": "gzip" })],
  ["no Service Worker script", "failed service-worker", /HTTP 404/, remove("/rivulet-sw.js")],
  ["a Service Worker in a subfolder", "failed service-worker", /Service-Worker-Allowed: \//, (site) => { site.put("/js/rivulet-sw.js", site.text("/rivulet-sw.js")); site.attribute("data-worker", "/js/rivulet-sw.js"); }],
  ["a redirected Service Worker", "failed service-worker", /redirects/, (site) => { redirect("/sw.js", "/rivulet-sw.js")(site); site.attribute("data-worker", "/sw.js"); }],
  ["an own Service Worker without Rivulet", "failed service-worker", /importScripts/, (site) => { site.put("/sw.js", '// importScripts("/rivulet-sw.js")'); site.attribute("data-worker", "/sw.js"); }],
  ["a second Service Worker", "warning service-worker", /name the Service Worker \/sw\.js/, (site) => { site.put("/sw.js", ""); site.edit("/index.html", "<body>", '<script>navigator.serviceWorker.register("/sw.js")</script>'); }],
  ["a Service Worker in a loader's configuration", "warning service-worker", /\/index\.service\.worker\.js/, (site) => { site.put("/index.service.worker.js", ""); site.put("/load.js", "navigator.serviceWorker.register(config.serviceWorker)"); site.edit("/index.html", "<body>", '<script>config = { "serviceWorker": "index.service.worker.js" }</script><script src="load.js"></script>'); }],
  ["a script that registers itself", "warning service-worker", /coi-serviceworker/, (site) => { site.put("/coi-serviceworker.js", "navigator.serviceWorker.register(document.currentScript.src)"); site.edit("/index.html", "<body>", '<script src="coi-serviceworker.js"></script>'); }],
  ["a page in UTF-16", "failed scripts", /charset="utf-8"/, (site) => { site.put("/index.html", Buffer.from(`\ufeff${site.text("/index.html")}`, "utf16le")); site.headers("/rivulet.js", { "Content-Type": "text/javascript" }); }],
  ["a file that was uploaded after the manifest", "warning caching", /photo\.jpg.*manifest last/, headers("/photo.jpg", { "Last-Modified": "Fri, 01 Jan 2100 00:00:00 GMT" })],
  ["data without a date", "warning caching", /words\.json.*Send Last-Modified/, headers("/rivulet.json", { "Last-Modified": "" })],
  ["a Service Worker of another release", "failed service-worker", /is of 9\.9\.9/, (site) => site.edit("/rivulet-sw.js", `"${VERSION}"`, '"9.9.9"')],
  ["a truncated manifest", "failed manifest", /not JSON/, (site) => site.put("/rivulet.json", site.text("/rivulet.json").slice(0, 99))],
  ["a key for an unsigned manifest", "failed manifest", /no rivulet-signature/, attribute("data-manifest-key", "A".repeat(43))],
  ["a split manifest without its parts", "failed manifest", /rivulet-parts with/, (site) => { for (const path of site.origin.files.keys()) if (path.includes("parts")) site.origin.files.delete(path); }, { prepare: ["--split"] }],
  ["a marked image that is not listed", "warning manifest", /not listed.*new\.jpg/, (site) => site.edit("/index.html", "<body>", '<img data-rivulet="/new.jpg">')],
  ["a manifest for another host", "warning manifest", /data-mirrors/, async (site) => site.edit("/rivulet.json", '"resources"', `"base": "${(await site.cdn()).url}/", "resources"`)],
  ["a manifest service without the site", "failed manifest", /--origins/, async (site) => { await site.startServer({ origins: ["http://localhost:1"] }); site.attribute("data-manifest", `${site.server.url.replace("ws:", "http:")}/manifest?url=${site.origin.url}/big.bin`); }],
  ["a file with another end", "failed staleness", /Other bytes.*big\.bin/, (site) => site.put("/big.bin", Buffer.concat([noise("big", 699_999), Buffer.from("!")]))],
  ["a compressed file that grew", "failed staleness", /Other bytes.*words\.json/, (site) => site.edit("/data/words.json", /$/, " "), { origin: { compress: true } }],
  ["a stale file in a part", "failed staleness", /Other bytes.*photo\.jpg/, (site) => site.put("/photo.jpg", "x"), { prepare: ["--split"] }],
  ["a deleted file", "failed staleness", /HTTP 404: \/photo\.jpg/, remove("/photo.jpg")],
  ["a manifest in another folder", "failed staleness", /--base/, (site) => { site.put("/a/rivulet.json", site.text("/rivulet.json")); site.attribute("data-manifest", "/a/rivulet.json"); }],
  ["a manifest that is cached for a year", "warning caching", /365 days.*no-cache/, headers("/rivulet.json", { "Cache-Control": "max-age=31536000" })],
  ["files that vary by cookie", "warning caching", /bypasses.*big\.bin/, headers("/big.bin", { Vary: "Cookie" })],
  ["a wrong Content-Range", "failed ranges", /another range/, headers("/big.bin", { "Content-Range": "bytes 0-9/700000" })],
  ["a file that is stored compressed", "warning compression", /game\.data\.gz/, headers("/game.data.gz", { "Content-Encoding": "gzip" }), { files: { "game.data.gz": gzipSync("level ".repeat(999)) } }],
  ["CORS for another site", "failed cors", /for the origin "http:\/\/localhost:1"/, async (site) => (await useCdn(site, false)).faults.set("*", { headers: { "Access-Control-Allow-Origin": "http://localhost:1" } })],
  ["a second policy that is stricter", "failed csp", /to connect-src/, csp("default-src *, connect-src 'self' https:")],
  ["a CSP in <meta>", "failed csp", /<meta> blocks the Service Worker/, (site) => site.edit("/index.html", "<title>", `<meta http-equiv="content-security-policy" content="worker-src 'none'"><title>`)],
  ["a tag without the nonce", "failed csp", /give the tag the nonce/i, csp("script-src 'nonce-abc' 'strict-dynamic'")],
  ["a nonce without worker-src", "failed csp", /Add worker-src 'self'\.$/, (site) => { site.attribute("nonce", "abc"); site.csp("script-src 'nonce-abc'"); }],
  ["a report-only policy", "warning csp", /report-only/, headers("/", { "Content-Security-Policy-Report-Only": "default-src 'none'" })],
  ["Trusted Types without rivulet", "failed csp", /rivulet to trusted-types/, csp("require-trusted-types-for 'script'; trusted-types app")],
  ["marked images without blob:", "warning csp", /blob: to img-src/, (site) => { site.csp("img-src *"); site.edit("/index.html", "<img src", "<img data-rivulet"); }],
  ["a manifest that the Service Worker may not read", "warning csp", /rivulet-sw\.js blocks the manifest/, async (site) => { const cdn = await site.cdn(); cdn.files.set("/rivulet.json", Buffer.from(site.text("/rivulet.json").replace('"resources"', `"base": "${site.origin.url}/", "resources"`))); site.attribute("data-manifest", `${cdn.url}/rivulet.json`); site.headers("/rivulet-sw.js", { "Content-Security-Policy": "default-src 'self'" }); }],
  ["downloads without frames", "warning csp", /'self' to frame-src/, csp("frame-src 'none'")],
  ["a CSP on the Service Worker", "failed csp", /CSP of \/rivulet-sw\.js/, headers("/rivulet-sw.js", { "Content-Security-Policy": "default-src 'none'" })],
  ["a signaling server that is down", "failed websocket", /connection was refused/, async (site) => site.attribute("data-signal", `ws://127.0.0.1:${await freePort()}`)],
  ["wss: without TLS", "failed websocket", /Enable TLS/, (site) => site.attribute("data-signal", site.server.url.replace("ws:", "wss:"))],
  ["a wrong signaling path", "failed websocket", /--base-path/, (site) => site.attribute("data-signal", `${site.server.url}/signal`)],
  ["the site as signaling server", "failed websocket", /HTTP 200.*Upgrade/, (site) => site.attribute("data-signal", site.origin.url.replace("http", "ws"))],
  ["another WebSocket server", "failed websocket", /no Rivulet welcome/, (site) => { new WebSocketServer({ server: site.origin.server }).on("connection", (socket) => socket.send("hi")); site.attribute("data-signal", site.origin.url.replace("http", "ws")); }],
  ["an expired token", "failed token", /token-expired/, async (site) => site.attribute("data-token", await signedToken({}, -60)), WITH_TOKENS],
  ["a token for the last deployment", "failed token", /contents claim/, async (site) => site.attribute("data-token", await signedToken({ contents: ["0".repeat(64)] })), WITH_TOKENS],
  ["hls.js without its adapter", "warning scripts", /rivulet-hls\.js/, (site) => site.edit("/index.html", "<script", '<script src="/hls.min.js"></script><script')],
  ["a dry run", "warning policy", /Dry run/, policy({ mode: "dry-run" })],
  ["a silent STUN server", "failed stun", /does not respond.*Open UDP port/, (site) => stunServer(site)],
  ["STUN behind Docker's proxy", "warning stun", /private address 172\.17\.0\.1/, (site) => stunServer(site, "172.17.0.1")],
  ["TURN without tokens", "warning turn", /requires no tokens.*--turn-without-tokens/, nothing, WITHHELD_TURN],
  ["relays only, and TURN without tokens", "failed turn", /requires no tokens.*TURN only/, attribute("data-ice-transport-policy", "relay"), WITHHELD_TURN],
  ["relays only, and no TURN server", "failed turn", /--turn-urls/, attribute("data-ice-transport-policy", "relay")],
];

for (const [mistake, problem, says, make, options] of casesOf([...COMMON, ...OTHERS], COMMON.length))
  test(`${mistake} gives one line: ${problem}`, async (t) => {
    const site = await CheckedSite.start(t, options);
    await make(site);
    // What a warning costs is the subject of check.savings.test.ts.
    const skip = problem.startsWith("failed") ? "transfer" : "transfer,savings";
    const { status, problems, results, output } = await site.check("--skip", skip);
    assert.deepEqual(problems, [problem], output);
    const id = problem.split(" ")[1] as CheckId;
    assert.match(`${results.get(id)?.message} ${results.get(id)?.fix ?? ""}`, says);
    assert.equal(status, problem.startsWith("failed") ? 1 : 0);
    for (const { blockedBy = id } of results.values()) assert.equal(blockedBy, id);
  });
