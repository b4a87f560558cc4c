import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { Page } from "puppeteer-core";
import { ffmpegFiles } from "#test/support/ffmpeg-wasm/packages.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { stats } from "#test/support/pages/visit.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HEAD, openPreparedSite } from "./support/first-visit.ts";
import { WAITING_LINES } from "./support/waiting-lines.ts";

const WASM = "core/ffmpeg-core.wasm";
const FILES = { ...ffmpegFiles("ffmpeg"), ...ffmpegFiles("core") };
const WASM_BYTES = FILES[WASM]?.length ?? 0;

/** `load` starts the Web Worker, which requests the wasm. */
const pageOf = (base: string) => `${HEAD}<script type="module">
  import { FFmpeg } from "/ffmpeg/index.js";
  window.hasBegun = true;
  ${WAITING_LINES}
  window.wasControlled = navigator.serviceWorker.controller !== null;
  const ffmpeg = new FFmpeg();
  await ffmpeg.load({ coreURL: "/core/ffmpeg-core.js", wasmURL: "${base}/${WASM}" });
  await ffmpeg.exec(["-f", "lavfi", "-i", "color=white:s=4x2", "-frames:v", "1", "white.pgm"]);
  window.image = [...(await ffmpeg.readFile("white.pgm"))];
</script>`;
const WHITE_IMAGE = [...Buffer.from("P5\n4 2\n255\n"), ...Buffer.alloc(8, 255)];

function openSite(t: TestContext, hasCdn: boolean) {
  return openPreparedSite(t, { ...FILES, "index.html": pageOf(hasCdn ? "CDN" : "") }, { hasCdn });
}

async function assertRan(page: Page): Promise<void> {
  assert.deepEqual(await waitFor(() => page.evaluate("window.image"), { seconds: 120 }), WHITE_IMAGE);
}

/** Waits until the stats have all of the wasm, and checks that the panel shows the same. */
async function counted(page: Page) {
  const { peerBytes = 0, originBytes = 0 } =
    (await waitFor(async () => (await stats({ page })).resources.find(({ path }) => path === WASM), {
      until: (wasm) => wasm !== undefined && wasm.peerBytes + wasm.originBytes >= WASM_BYTES,
    })) ?? {};
  await page.evaluate("Rivulet.panel()");
  const cells = await page.evaluate(`[...document.querySelector("rivulet-panel").shadowRoot
    .querySelector('[title="${WASM}"]').closest("tr").querySelectorAll("td")].map((cell) => cell.textContent)`);
  const larger = Math.max(peerBytes, originBytes);
  assert.equal((cells as string[])[larger === peerBytes ? 0 : 1], `${(larger / 1e6).toFixed(1)}\u00a0MB`);
  return { peerBytes, originBytes };
}

test("ffmpeg.wasm on a CDN host comes from the first visitor to the second one's Web Worker, and both count it", async (t) => {
  const site = await openSite(t, true);
  const sent = () => site.origin.log.bytes(`/${WASM}`);

  const first = await site.visit("/index.html");
  await assertRan(first);
  assert.deepEqual(await counted(first), { peerBytes: 0, originBytes: WASM_BYTES });
  assert.equal(sent(), WASM_BYTES);

  site.slowDown([`/${WASM}`], 1000);
  const second = await site.visit("/index.html");
  await assertRan(second);
  const { peerBytes, originBytes } = await counted(second);
  assert.ok(sent() <= WASM_BYTES / 4, `The origin sent ${sent()} bytes.`);
  assert.ok(originBytes <= sent(), `${originBytes} bytes are counted, and the origin sent ${sent()}.`);
  assert.ok(peerBytes >= WASM_BYTES - sent() && peerBytes <= WASM_BYTES, `${peerBytes} from the peer`);
  assert.deepEqual(site.complaints(), []);
});

test("the two lines wait for a rivulet.js that arrives after the page's code has begun", async (t) => {
  const site = await openSite(t, false);
  const release = holdResponses(site.origin, "/rivulet.js");
  const page = await site.visit("/index.html");
  await waitFor(() => page.evaluate("window.hasBegun"));
  release();
  await assertRan(page);
  assert.equal(await page.evaluate("wasControlled"), true);
});

test("the two lines let the page run when rivulet.js is blocked", async (t) => {
  const site = await openSite(t, false);
  site.origin.faults.set("/rivulet.js", { status: 404 });
  const page = await site.visit("/index.html");
  await assertRan(page);
  assert.equal(await page.evaluate("typeof Rivulet"), "undefined");
});
