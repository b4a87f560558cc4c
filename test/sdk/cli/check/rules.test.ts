import assert from "node:assert/strict";
import { test } from "node:test";
import { minute } from "#sdk/base/time.ts";
import { scopeOf, whyBlocked } from "#sdk/cli/check/addresses.ts";
import { checkCaching } from "#sdk/cli/check/caching.ts";
import { checkCompression } from "#sdk/cli/check/files.ts";
import { readPlaylist } from "#sdk/cli/check/first-segment.ts";
import type { HttpRequest, HttpResponse } from "#sdk/cli/check/http-client.ts";
import { judgeMapping, judgeRelay, noStun } from "#sdk/cli/check/ice.ts";
import { checkHttps } from "#sdk/cli/check/page.ts";
import { lifetimeMs } from "#sdk/platform/origin/freshness.ts";

// These rules are about sites that are not on loopback. Nothing here is requested.

test("a public page cannot use localhost, private addresses or mixed content", () => {
  const page = { url: new URL("https://www.example/"), scope: "public" } as const;
  const why = (url: string) => whyBlocked(new URL(url), page)?.message ?? "";
  for (const host of ["localhost", "a.localhost.", "127.1", "[::1]", "0.0.0.0", "[::ffff:127.0.0.1]"])
    assert.match(why(`wss://${host}/`), /own machine/, host);
  for (const host of ["10.0.0.1", "[fd00::1]"]) assert.match(why(`https://${host}/`), /private address/);
  assert.match(why("ws://signal.example/"), /mixed content/);
  assert.equal(why("wss://signal.example/"), "");
  assert.equal(whyBlocked(new URL("wss://10.0.0.1/"), { ...page, scope: "private" }), undefined);
  assert.equal(scopeOf("127.example"), "public");
});

test("plain HTTP fails, and is a warning beside HTTPS unless it redirects", async () => {
  const https = (url: string, next: string) => {
    const get = async (_: URL, { before }: HttpRequest) => {
      before?.(new URL(next));
      return { status: 200 } as HttpResponse;
    };
    return checkHttps(new URL(url), { get });
  };
  assert.equal((await https("http://www.example/", "")).status, "failed");
  assert.equal((await https("https://www.example/", "http://www.example/")).status, "warning");
  assert.match((await https("https://www.example/", "https://www.example/")).message, /redirects to HTTPS/);
});

test("a public site needs STUN, public addresses from it and from TURN, and compressed scripts", () => {
  assert.deepEqual([noStun("public").status, noStun("private").status], ["failed", "warning"]);
  const stun = (server: string, mapped: string) =>
    judgeMapping("stun:x", { server, local: "10.0.0.2", mapped }).status;
  assert.equal(stun("203.0.113.1", "198.51.100.1"), "ok");
  assert.equal(stun("203.0.113.1", "172.17.0.1"), "warning");
  assert.equal(stun("10.1.0.1", "10.2.0.1"), "ok");
  assert.match(judgeRelay("turn:x", "10.0.0.1", "public").fix ?? "", /external-ip/);
  assert.equal(judgeRelay("turn:x", "10.0.0.1", "private").status, "ok");
  const script = {
    url: new URL("https://www.example/rivulet.js"),
    body: Buffer.alloc(70_000),
    headers: new Headers(),
  };
  assert.equal(checkCompression([], [script as HttpResponse], "public").status, "warning");
  assert.equal(checkCompression([], [script as HttpResponse], "loopback").status, "ok");
});

test("a response's lifetime comes from max-age, then Expires, then a tenth of its age", () => {
  const minutes = (headers: Record<string, string>) =>
    lifetimeMs(new Headers(headers), 1000 * minute) / minute;
  const at = (count: number) => new Date(count * minute).toUTCString();
  assert.equal(minutes({ "cache-control": "public, max-age=120", expires: at(2000) }), 2);
  assert.equal(minutes({ "cache-control": "max-age=120, no-cache" }), 0);
  assert.equal(minutes({ expires: at(1030), "last-modified": at(0) }), 30);
  assert.equal(minutes({ expires: "0", "last-modified": at(0) }), 0);
  assert.equal(minutes({ "last-modified": at(0) }), 100);
  assert.equal(minutes({}), 0);
});

test("a manifest may be cached for 10 minutes, and a live one for 2 s", () => {
  const setup = { url: new URL("https://www.example/"), site: {}, options: { manifest: "/rivulet.json" } };
  const statusOf = (seconds: number, live?: object) => {
    const response = { headers: new Headers({ "cache-control": `max-age=${seconds}` }) };
    return checkCaching(setup as never, { response, index: { live } } as never, []).status;
  };
  assert.deepEqual(
    [statusOf(600), statusOf(601), statusOf(2, {}), statusOf(3, {})],
    ["ok", "warning", "ok", "warning"],
  );
});

test("the first segment is found in live HLS, and in each of DASH's addressing modes", () => {
  const first = (text: string) => {
    const next = readPlaylist(text, new URL("http://localhost/a/list"));
    return next?.kind === "segment" ? [next.segment.url.pathname, next.segment.range] : next;
  };
  const mpd = (inner: string) =>
    `<MPD><BaseURL>v/</BaseURL><Period><AdaptationSet><Role/><Representation id="r" bandwidth="7">${inner}</Representation></AdaptationSet></Period></MPD>`;
  const live = [1, 2, 3, 4, 5].map((at) => `#EXTINF:2,\n${at}.ts\n`).join("");
  assert.deepEqual(first(`#EXTM3U\n#EXT-X-TARGETDURATION:2\n${live}`), ["/a/3.ts", undefined]);
  assert.deepEqual(first(mpd('<SegmentTemplate media="$Bandwidth$-$Number%03d$.ts" startNumber="4"/>')), [
    "/a/v/7-004.ts",
    undefined,
  ]);
  assert.deepEqual(first(mpd('<SegmentList><Initialization sourceURL="i.mp4"/></SegmentList>')), [
    "/a/v/i.mp4",
    undefined,
  ]);
  assert.deepEqual(
    first(mpd('<BaseURL>f.mp4</BaseURL><SegmentBase><Initialization range="0-9"/></SegmentBase>')),
    ["/a/v/f.mp4", { offset: 0, sizeBytes: 10 }],
  );
  assert.deepEqual(first(mpd('<SegmentList><SegmentURL media="1.ts" mediaRange="5-9"/></SegmentList>')), [
    "/a/v/1.ts",
    { offset: 5, sizeBytes: 5 },
  ]);
  const timeline = '<SegmentTimeline><S t="0" d="2"/><S d="3"></S></SegmentTimeline>';
  const inherited = `<SegmentTemplate initialization="$RepresentationID$.mp4">${timeline}</SegmentTemplate>`;
  assert.deepEqual(first(mpd("").replace("<Role/>", () => inherited)), ["/a/v/r.mp4", undefined]);
  assert.equal(first("<html>"), undefined);
});
