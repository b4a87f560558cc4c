import assert from "node:assert/strict";
import { test } from "node:test";
import { casesOf, fullTest } from "#test/support/full.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { linesOf, openVideoSite, play, SEGMENT_BYTES, SEGMENTS, until, WAYS_IN } from "./support/way-in.ts";

/* A page that cannot share plays from the origin, loads no engine, and says why once. */

interface Case {
  readonly name: string;
  readonly options?: string;
  readonly server?: object;
  readonly before?: string;
  readonly query?: string;
  readonly code: string | undefined;
  readonly line: RegExp;
}

const CASES: Case[] = [
  {
    name: "without WebRTC",
    before: "delete window.RTCPeerConnection",
    code: "unsupported-browser",
    line: /no WebRTC/,
  },
  {
    name: "with a mistyped option",
    options: "uplaod: false",
    code: "bad-option",
    line: /Did you mean `upload`/,
  },
  {
    name: "without hashes for its title",
    server: { origins: [] },
    code: "segments-unlisted",
    line: /--origins/,
  },
  {
    name: "that the server refuses",
    server: { tokenSecret: "a secret that is long enough to sign with" },
    code: "signaling-refused",
    line: /token-missing/,
  },
  {
    name: "whose manifest is missing",
    options: 'manifest: "/gone.json"',
    code: "manifest-unreachable",
    line: /HTTP 404/,
  },
  {
    name: "whose manifest is a page",
    options: 'manifest: "/page.html"',
    code: "manifest-malformed",
    line: /rivulet manifest/,
  },
  {
    name: "whose token function throws",
    options: "token() { throw 1 }",
    code: "signaling-refused",
    line: /Cannot connect/,
  },
  {
    name: "with a token in each URL",
    query: "?auth=0123456789abcdef",
    code: undefined,
    line: /--manifest-ignore-query auth/,
  },
  {
    name: "on plain HTTP",
    before: 'Object.defineProperty(crypto, "subtle", {})',
    code: "insecure-context",
    line: /over https/,
  },
];

const WITHOUT_ENGINE = ["rivulet-diagnosis.js", "rivulet-waiting-reports.js"];
const said = (viewer: Viewer) => waitFor(() => linesOf(viewer).length > 0);

for (const [index, { name, options = "", server, before = "", query, code, line }] of casesOf(
  CASES,
).entries()) {
  const way = index % 2 ? "tag" : "module";
  const html = WAYS_IN[way];
  test(`a ${way}'s page ${name} says so once, and loads no engine`, async (t) => {
    const { visit, scripts } = await openVideoSite(t, server);
    const viewer = await visit(`<script>${before}</script>${html(`{ signal: "SIGNAL", ${options} }`)}`);
    await play(viewer, SEGMENTS, query);
    await said(viewer);
    await play(viewer, SEGMENTS, query);
    assert.match(linesOf(viewer).join("\n"), line);
    assert.deepEqual(
      [linesOf(viewer).length, await viewer.page.evaluate("problems")],
      [1, code ? [code] : []],
    );
    assert.deepEqual(
      scripts().filter((script) => !WITHOUT_ENGINE.includes(script)),
      [],
    );
  });
}

fullTest("a page that leaves HLS to the browser is told what to do, and loads no engine", async (t) => {
  const { visit, scripts } = await openVideoSite(t);
  const video = '<video muted autoplay src="/assets/index.m3u8"></video>';
  const viewer = await visit(`<script src="/sdk/rivulet.js" data-signal="SIGNAL"></script>${video}${video}`);
  await said(viewer);
  await until(viewer, "sent.length > 0");
  assert.match(linesOf(viewer).join("\n"), /^[^\n]*plays this HLS stream itself[^\n]*data-worker[^\n]*$/);
  assert.deepEqual(
    scripts().filter((script) => !WITHOUT_ENGINE.includes(script)),
    [],
  );
});

fullTest("an excluded title is not announced, and another title is, both without the engine", async (t) => {
  const { visit, scripts } = await openVideoSite(t);
  const watch = async (exclude: string) => {
    const tag = `<script src="/sdk/rivulet.js" data-signal="SIGNAL" data-exclude="${exclude}"></script>`;
    const viewer = await visit(`${tag}<script>rivulet = Rivulet.current</script>`);
    await play(viewer);
    await until(viewer, `rivulet.stats.originBytes === ${SEGMENTS.length * SEGMENT_BYTES}`);
    assert.deepEqual(scripts(), ["rivulet-waiting-reports.js"]);
    return viewer.page.evaluate('sent.some(({ type }) => type === "announce")');
  };
  assert.deepEqual([await watch("/assets/*.m3u8"), await watch("/watermarked/**")], [false, true]);
});
