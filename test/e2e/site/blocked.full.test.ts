import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import type { Page } from "puppeteer-core";
import type { Stage, Viewer } from "../../support/pages/stage.ts";
import { assertRight, fetchAll, stats, waitForStats } from "../../support/pages/visit.ts";
import { watchedPage } from "../../support/pages/watched-page.ts";
import { waitFor } from "../../support/wait-for.ts";
import {
  controlled,
  get,
  openWorkerStage,
  type PageWindow,
  servePage,
  workerTag,
} from "./support/worker-page.ts";

const SIZES = { "a.bin": 700_000, "b.bin": 700_000, "c.bin": 700_000 };
const NAMES = Object.keys(SIZES);
/** Longer than any dial takes to fail. */
const PATIENT = 'data-patience-ms="60000"';

declare const window: { readonly dials: RTCPeerConnection[] };

/**
 * As behind a firewall that lets no WebRTC through: the signaling server introduces, both browsers name their addresses,
 * and no answer to a connectivity check is accepted, because each side takes the other for somebody else.
 */
async function wall(page: Page): Promise<void> {
  await page.evaluateOnNewDocument(() => {
    const estrange = (text: string) => text.replace(/ice-pwd:[\w+/]{8}/g, "ice-pwd:AAAAAAAA");
    const dials: RTCPeerConnection[] = [];
    Object.assign(globalThis, { dials });
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super(configuration);
        dials.push(this);
      }
      override setRemoteDescription({ type, sdp = "" }: RTCSessionDescriptionInit): Promise<void> {
        return super.setRemoteDescription({ type, sdp: estrange(sdp) });
      }
    };
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (data) {
      send.call(this, typeof data === "string" ? estrange(data) : data);
    };
  });
}

/** How each of the page's dials stands. */
function dials({ page }: Pick<Viewer, "page">): Promise<string[]> {
  return page.evaluate(() =>
    window.dials.map(({ signalingState, connectionState }) =>
      signalingState === "closed" ? "closed" : connectionState,
    ),
  );
}

function kept({ page }: Pick<Viewer, "page">): Promise<string[]> {
  return page.evaluate(() =>
    Object.keys(localStorage)
      .filter((key) => !key.endsWith("confirmed files"))
      .sort(),
  );
}

describe("where no WebRTC comes through", () => {
  let stage: Stage;
  before(async () => {
    stage = await openWorkerStage({ sizes: SIZES });
    servePage(stage, "/patient.html", workerTag(stage, PATIENT).replace(/data-worker="\S+"/, ""));
    servePage(stage, "/in-place.html", workerTag(stage, PATIENT));
    const seeder = await stage.open();
    assertRight(stage, await fetchAll(seeder, NAMES));
  });
  after(() => stage.close());

  /** The file arrived before any dial had failed. */
  async function assertEarly(viewer: Pick<Viewer, "page">): Promise<void> {
    const states = await dials(viewer);
    assert.ok(states.length > 0 && !states.includes("connected"), states.join());
    assert.ok(!states.includes("closed") && !states.includes("failed"), states.join());
  }

  it("files are there before the first dial has failed, on this page and the next; then one connects", async () => {
    const viewer = await stage.open("/patient.html", wall);
    await viewer.page.waitForFunction(() => window.dials.length > 0);
    assertRight(stage, await fetchAll(viewer, ["a.bin"]));
    await assertEarly(viewer);
    await waitFor(() => kept(viewer), {
      until: (keys) => keys.length === 1,
      otherwise: "Nothing is kept",
    });
    assertRight(stage, await fetchAll(viewer, ["b.bin"]));
    assert.equal((await stats(viewer)).peerBytes, 0);

    const { page } = await watchedPage(viewer.context);
    const next = { ...viewer, page };
    await viewer.page.close();
    await page.goto(`${stage.origin.url}/patient.html`);
    await waitForStats(next, ({ peers }) => peers.length > 0);
    assert.deepEqual(await kept(next), []);
    assertRight(stage, await fetchAll(next, ["c.bin"]));
    assert.ok((await stats(next)).peerBytes > 0);
    await viewer.close();
  });

  it("the worker leaves files to the network, whose response is the page's own", async () => {
    const viewer = await stage.open("/in-place.html", wall);
    assert.equal(await controlled(viewer.page), true);
    await waitFor(() => kept(viewer), {
      until: (keys) => keys.length === 1,
      otherwise: "Nothing is kept",
    });
    await viewer.page.reload();
    assert.equal(await controlled(viewer.page), true);
    await viewer.page.waitForFunction(() => window.dials.length > 0);
    assert.equal((await get(viewer.page, "/assets/a.bin")).hash, stage.hashes.get("a.bin"));
    await assertEarly(viewer);
    assert.equal((await stats(viewer)).peerBytes, 0);
    await viewer.page.evaluate(() => (globalThis as unknown as PageWindow).Rivulet.forget());
    assert.deepEqual(await kept(viewer), []);
    await viewer.close();
  });
});
