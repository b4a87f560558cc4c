import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import type { RivuletStats } from "#sdk/client/stats/statistics.ts";
import type { BaseRivulet } from "#sdk/page/base-rivulet.ts";
import { blankPage, openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { waitFor } from "../../support/wait-for.ts";

const SIZES = { "video.bin": 300_000, "page.css": 60_000 };
const NAMES = Object.keys(SIZES);

/** What a page opened to others, and its connection, which the test changes. */
interface Watched {
  sockets: number;
  peers: number;
  readonly connection: EventTarget & { metered: boolean };
}

declare const window: { readonly watched: Watched; readonly Rivulet: { readonly current: BaseRivulet } };

async function watch(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(() => {
    const connection = Object.assign(new EventTarget(), { metered: false });
    const watched: Watched = { sockets: 0, peers: 0, connection };
    Object.assign(window, { watched });
    Object.defineProperty(navigator, "connection", { value: connection });
    globalThis.WebSocket = class extends WebSocket {
      constructor(url: string | URL) {
        super(url);
        watched.sockets++;
      }
    };
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super(configuration);
        watched.peers++;
      }
    };
  });
}

async function watchOneWhoObjects(page: Page): Promise<void> {
  await watch(page);
  await page.evaluateOnNewDocument(() =>
    Object.defineProperty(navigator, "globalPrivacyControl", { value: true }),
  );
}

/** How many WebSockets and connections to peers the page opened. */
function opened(viewer: Viewer): Promise<number[]> {
  return viewer.page.evaluate(() => [window.watched.sockets, window.watched.peers]);
}

/** Changes the network type; returns the page's stats of the same moment. */
function meter(viewer: Viewer, metered: boolean): Promise<RivuletStats> {
  return viewer.page.evaluate((metered) => {
    window.watched.connection.metered = metered;
    window.watched.connection.dispatchEvent(new Event("change"));
    return window.Rivulet.current.stats;
  }, metered);
}

describe("pages whose owner has policies", () => {
  let stage: Stage;
  before(async () => {
    stage = await openStage({ sizes: SIZES });
    const attributes = 'data-metered="no-peers" data-exclude="*.css"';
    const html = blankPage(stage.signalUrl, attributes);
    stage.origin.files.set("/policies.html", new TextEncoder().encode(html));
  });
  after(() => stage?.close());

  it("open nothing to others for a visitor with Global Privacy Control, and keep what they got for the next visit", async () => {
    const viewer = await stage.open("/page.html", watchOneWhoObjects);
    assertRight(stage, await fetchAll(viewer, NAMES));
    const first = await stats(viewer);
    assert.deepEqual([first.originBytes, first.tracker, first.peers], [stage.totalBytes, "off", []]);
    assert.deepEqual(await opened(viewer), [0, 0]);
    // A page that closes immediately may lose pieces that are not on disk yet.
    await waitFor(
      async () => {
        await viewer.page.reload();
        assertRight(stage, await fetchAll(viewer, NAMES));
        return stats(viewer);
      },
      {
        until: ({ storeBytes }) => storeBytes === stage.totalBytes,
        otherwise: "Not from the store",
      },
    );
    assert.deepEqual(await opened(viewer), [0, 0]);
    await viewer.close();
  });

  it("leave their peers and the signaling server when the network becomes metered, and come back after that", async () => {
    const a = await stage.open("/policies.html", watch);
    assertRight(stage, await fetchAll(a, NAMES));
    const b = await stage.open("/policies.html", watch);
    await waitForStats(b, ({ peers }) => peers.length === 1);
    assertRight(stage, await fetchAll(b, ["video.bin"]));
    await waitForStats(b, ({ peerBytes, peers }) => peerBytes === SIZES["video.bin"] && peers.length === 1);
    const atOnce = await meter(b, true);
    await waitForStats(a, ({ peers }) => peers.length === 0);
    for (const away of [atOnce, await stats(b)]) assert.deepEqual([away.tracker, away.peers], ["off", []]);
    await a.close();
    await meter(b, false);
    await waitForStats(b, ({ tracker }) => tracker === "up");
    stage.origin.log.reset();
    const c = await stage.open("/policies.html", watch);
    await waitForStats(c, ({ peers }) => peers.length === 1);
    assertRight(stage, await fetchAll(c, NAMES));
    const { peerBytes, resources } = await stats(c);
    assert.equal(peerBytes, SIZES["video.bin"]);
    assert.deepEqual(
      resources.map(({ path }) => path.split("/").pop()),
      ["video.bin"],
    );
    assert.equal(stage.origin.log.bytes("/assets/page.css"), SIZES["page.css"]);
    assert.deepEqual((await opened(b))[0], 2);
    await Promise.all([b.close(), c.close()]);
  });

  it("report no peers from the moment that they leave, with the engine in a worker", async () => {
    const options = { signal: stage.signalUrl, manifest: "/rivulet.json", metered: "no-peers" };
    const given = JSON.stringify({ ...options, patienceMs: 60_000, engineWorker: "/sdk/rivulet-worker.js" });
    const html = `<!doctype html><script type="module">import { Rivulet } from "/sdk/index.js";
      window.Rivulet = { current: new Rivulet(${given}) };</script>`;
    stage.origin.files.set("/module.html", Buffer.from(html));
    const [viewer, other] = [await stage.open("/module.html", watch), await stage.open("/module.html")];
    await waitFor(() => viewer.page.evaluate(() => window.Rivulet.current.company));
    const company = await viewer.page.evaluate(() => {
      window.watched.connection.metered = true;
      window.watched.connection.dispatchEvent(new Event("change"));
      return window.Rivulet.current.company;
    });
    assert.equal(company, false);
    await Promise.all([viewer.close(), other.close()]);
  });
});
