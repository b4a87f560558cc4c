import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { BEGIN_MS } from "#sdk/client/deadlines.ts";
import type { ClientMessage } from "#sdk/protocol/index.ts";
import { casesOf, fullTest } from "#test/support/full.ts";
import type { Viewer } from "#test/support/pages/stage.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { openVideoSite, play, SEGMENT_BYTES, SEGMENTS, until, WAYS_IN } from "../site/support/way-in.ts";

/* A page that cannot use peers counts on the status page, and does nothing else at the signaling server. */

const BYTES = SEGMENTS.length * SEGMENT_BYTES;
const NO_WEBRTC = "<script>delete window.RTCPeerConnection</script>";
const PLAIN_HTTP = '<script>Object.defineProperty(crypto, "subtle", {})</script>';
const OPTIONS = '{ signal: "SIGNAL" }';
const tagWith = (attributes: string) =>
  `<script src="/sdk/rivulet.js" data-signal="SIGNAL" ${attributes}></script><script>rivulet = Rivulet.current</script>`;

async function openSite(t: TestContext, reportMs = 250) {
  const site = await openVideoSite(t, { reportMs });
  const counted = (bytes: number) =>
    waitFor(() => site.server.status(), { until: ({ totals }) => totals.originDecodedBytes === bytes });
  return { ...site, counted };
}

async function typesSent({ page }: Viewer): Promise<string[]> {
  const sent = (await page.evaluate("sent")) as ClientMessage[];
  return [...new Set(sent.map(({ type }) => type))];
}

const CASES = [
  ["tag", "without WebRTC", NO_WEBRTC, "unsupported-browser", "no-webrtc"],
  ["module", "without WebRTC", NO_WEBRTC, "unsupported-browser", "no-webrtc"],
  ["bundle", "without WebRTC", NO_WEBRTC, "unsupported-browser", "no-webrtc"],
  ["tag", "on plain HTTP", PLAIN_HTTP, "insecure-context", "not-running"],
  ["module", "on plain HTTP", PLAIN_HTTP, "insecure-context", "not-running"],
  ["bundle", "on plain HTTP", PLAIN_HTTP, "insecure-context", "not-running"],
] as const;

for (const [way, name, before, code, cause] of casesOf([...CASES]))
  test(`a ${way}'s page ${name} reports its bytes, joins no swarm and is in no comparison`, async (t) => {
    const { visit, scripts, server, counted } = await openSite(t);
    server.setPolicies({ "*": { controlPercent: 50 } });
    const viewer = await visit(before + WAYS_IN[way](OPTIONS));
    await play(viewer);
    await counted(BYTES);
    await play(viewer);
    const { totals, causes, verdict } = await counted(2 * BYTES);
    assert.deepEqual(
      [totals.viewers, totals.visits.off, totals.originBytes["visitor-policy"], causes, verdict.visits],
      [1, 1, 2 * BYTES, { [cause]: 1 }, { treatment: 0, control: 0 }],
    );
    assert.deepEqual(await typesSent(viewer), ["hello", "report"]);
    assert.match(String(await viewer.page.evaluate("sent.at(-1).title")), /\/assets\/index\.m3u8$/);
    const seen = "rivulet.ready.catch(({ code }) => [code, rivulet.error.code, rivulet.state, problems])";
    assert.deepEqual(await viewer.page.evaluate(seen), [code, code, "origin-only", [code]]);
    assert.deepEqual(
      scripts().filter((script) => !/diagnosis|waiting-reports/.test(script)),
      [],
    );

    await viewer.page.evaluate("rivulet.destroy()");
    await until(viewer, "sockets.length === 1 && sockets[0].readyState === WebSocket.CLOSED");
  });

for (const way of ["tag", "module"] as const)
  fullTest(`a ${way}'s page whose engine does not load counts each byte once, as one visit`, async (t) => {
    const { visit, counted } = await openSite(t);
    const viewer = await visit(WAYS_IN[way](OPTIONS), async (page) => {
      await page.setRequestInterception(true);
      page.on("request", (request) =>
        /rivulet-(viewer|engine|core)/.test(request.url()) ? request.abort() : request.continue(),
      );
    });
    await play(viewer);
    await counted(BYTES);
    await viewer.page.evaluate("rivulet.ready.catch(() => undefined)");
    await play(viewer);
    const { totals, causes } = await counted(2 * BYTES);
    assert.deepEqual(
      [totals.originBytes["visitor-policy"], totals.visits.peers + totals.visits.off, causes],
      [BYTES, 1, { "not-running": 1 }],
    );
  });

fullTest("a site's visitor without WebRTC reports the listed files that it loads", async (t) => {
  const { visit, counted } = await openSite(t);
  const viewer = await visit(NO_WEBRTC + tagWith('data-manifest="/rivulet.json"'));
  await viewer.page.evaluate('fetch("/assets/0.ts").then((response) => response.arrayBuffer())');
  assert.equal((await counted(SEGMENT_BYTES)).totals.originBytes["visitor-policy"], SEGMENT_BYTES);
  assert.deepEqual(await typesSent(viewer), ["hello", "report"]);
});

fullTest(
  "nobody connects without consent, with Global Privacy Control or with a mistyped option",
  async (t) => {
    const { visit, counted } = await openSite(t);
    const gpc = `${NO_WEBRTC}<script>navigator.globalPrivacyControl = true</script>`;
    const asked = await visit(NO_WEBRTC + tagWith('data-consent="required"'));
    const viewers = [asked, await visit(NO_WEBRTC + WAYS_IN.tag('{ signal: "SIGNAL", meterd: "no-peers" }'))];
    for (const way of Object.values(WAYS_IN)) viewers.push(await visit(gpc + way(OPTIONS)));
    for (const viewer of viewers) await play(viewer);
    await sleep(2 * BEGIN_MS);
    for (const { page } of viewers) assert.equal(await page.evaluate("sockets.length"), 0);

    await asked.page.evaluate("Rivulet.allow()");
    await play(asked, SEGMENTS.slice(0, 1));
    await counted(SEGMENT_BYTES);
  },
);

fullTest("such a page closes its socket if the server takes no reports", async (t) => {
  const { visit } = await openSite(t, 0);
  const viewer = await visit(NO_WEBRTC + WAYS_IN.tag(OPTIONS));
  await play(viewer);
  await until(viewer, "sockets[0]?.readyState === WebSocket.CLOSED");
  assert.deepEqual(await typesSent(viewer), ["hello"]);
});
