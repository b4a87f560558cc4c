import assert from "node:assert/strict";
import { after, before, describe, it } from "node:test";
import { deflateSync } from "node:zlib";
import type { BeaconBody } from "#sdk/page/tag/beacon.ts";
import { besideEngine } from "#test/support/pages/beside-engine.ts";
import { casesOf, fullTest } from "../../support/full.ts";
import { openStage, type Stage, type Viewer } from "../../support/pages/stage.ts";
import { waitFor } from "../../support/wait-for.ts";
import { clickLink, finalState, openDownloader } from "./support/downloads.ts";

const encode = (text: string) => new TextEncoder().encode(text);

/** A 2 × 2 PNG. The tests need an image that decodes, not one that is listed. */
function tinyPng(): Uint8Array {
  const crcTable = Array.from({ length: 256 }, (_, n) => {
    let c = n;
    for (let k = 0; k < 8; k++) c = c & 1 ? 0xedb88320 ^ (c >>> 1) : c >>> 1;
    return c >>> 0;
  });
  const chunk = (type: string, data: Uint8Array) => {
    const body = Buffer.concat([Buffer.from(type, "latin1"), data]);
    const crc = body.reduce((sum, byte) => (crcTable[(sum ^ byte) & 255] ?? 0) ^ (sum >>> 8), 0xffffffff);
    const head = Buffer.alloc(4);
    head.writeUInt32BE(data.byteLength);
    const tail = Buffer.alloc(4);
    tail.writeUInt32BE((crc ^ 0xffffffff) >>> 0);
    return Buffer.concat([head, body, tail]);
  };
  const header = Uint8Array.from([0, 0, 0, 2, 0, 0, 0, 2, 8, 0, 0, 0, 0]);
  const rows = deflateSync(Uint8Array.from([0, 0, 255, 0, 255, 0]));
  const signature = [137, 80, 78, 71, 13, 10, 26, 10];
  return Buffer.concat([
    Uint8Array.from(signature),
    chunk("IHDR", header),
    chunk("IDAT", rows),
    chunk("IEND", new Uint8Array()),
  ]);
}

/** Whether the marked image is shown, and where its bytes came from. */
function shownImage(viewer: Viewer): Promise<{ width: number; state: string | undefined; src: string }> {
  const look = () =>
    viewer.page.$eval("img", (img) => ({
      width: img.naturalWidth,
      state: img.dataset.rivuletState,
      src: img.currentSrc,
    }));
  return waitFor(look, { until: ({ width }) => width > 0 });
}

describe("the script tag", () => {
  let stage: Stage;
  before(async () => {
    stage = await openStage({
      sizes: { "a.bin": 300_000, "b.bin": 200_000 },
      files: { "listed.png": tinyPng() },
    });
    stage.origin.files.set("/image.png", tinyPng());
    stage.origin.faults.set("/silent.json", { silent: true });
    stage.origin.files.set("/stalled.json", encode('{"rivulet":1,"resources":[]}'));
    stage.origin.faults.set("/stalled.json", { stallAfterBytes: 10 });
  });
  after(() => stage.close());

  function tag(attributes: string, body: string): string {
    return `<!doctype html><title>tag</title><script src="/sdk/rivulet.js" ${attributes} async></script>${body}`;
  }

  const good = () => `data-signal="${stage.signalUrl}" data-manifest="/rivulet.json"`;

  it("alone serves a marked image that the manifest lists", async () => {
    stage.origin.files.set(
      "/tag.html",
      encode(tag(`${good()} data-patience-ms="60000"`, '<img data-rivulet="/assets/listed.png" alt="">')),
    );
    const shown = await shownImage(await stage.open("/tag.html"));
    assert.equal(shown.width, 2);
    assert.equal(shown.state, "done");
    assert.ok(shown.src.startsWith("blob:"));
  });

  fullTest("leaves a marked image that no manifest lists to the browser", async () => {
    stage.origin.files.set("/tag.html", encode(tag(good(), '<img data-rivulet="/image.png" alt="">')));
    const shown = await shownImage(await stage.open("/tag.html"));
    assert.equal(shown.width, 2);
    assert.equal(shown.state, "origin");
    assert.ok(shown.src.endsWith("/image.png"));
  });

  fullTest("leaves a marked link's file to the browser, which saves it with the right bytes", async (t) => {
    stage.origin.files.set("/link.html", encode(tag(good(), "").replace(" async", "")));
    const { page, folder } = await openDownloader(t, stage, "/link.html");
    await clickLink(page, 'data-rivulet href="/assets/a.bin" download="model.bin"');
    assert.equal(await folder.saved("model.bin"), stage.hashes.get("a.bin"));
    assert.equal(await finalState(page), "origin");
  });

  fullTest("sends the stats of a short visit when the visitor goes to another page", async () => {
    stage.origin.files.set(
      "/visit.html",
      encode(tag(`${good()} data-beacon="/visits" data-patience-ms="60000"`, "")),
    );
    const { page } = await stage.open("/visit.html", async (page) => {
      await page.evaluateOnNewDocument(() => {
        navigator.sendBeacon = (_, body) => {
          localStorage.setItem("beacons", `${localStorage.getItem("beacons") ?? ""}${body}\n`);
          return true;
        };
      });
    });
    await page.evaluate(async () => {
      while (!Reflect.get(window, "Rivulet")?.current)
        await new Promise((resolve) => setTimeout(resolve, 20));
      const rivulet = Reflect.get(window, "Rivulet").current;
      await rivulet.ready;
      await (await rivulet.fetch("/assets/b.bin")).arrayBuffer();
    });
    await page.goto(`${stage.origin.url}/blank.html`);
    const beacons: BeaconBody[] = await page.evaluate(() =>
      (localStorage.getItem("beacons") ?? "")
        .split("\n")
        .filter(Boolean)
        .map((body) => JSON.parse(body)),
    );
    const delivered = beacons.map(({ peerBytes, originBytes, role }) => [peerBytes + originBytes, role]);
    assert.deepEqual(delivered, [[200_000, "leader"]]);
    assert.equal(
      Object.values(beacons[0]?.originReasons ?? {}).reduce((sum, bytes) => sum + bytes, 0),
      beacons[0]?.originBytes,
    );
  });

  const broken: readonly (readonly [string, () => string, RegExp])[] = [
    [
      "an attribute that is mistyped",
      () => `data-singal="${stage.signalUrl}" data-manifest="/rivulet.json"`,
      /bad-option.*data-singal.*data-signal/,
    ],
    [
      "a manifest that is not there",
      () => `data-signal="${stage.signalUrl}" data-manifest="/nowhere.json"`,
      /manifest-unreachable.*404.*`manifest`/,
    ],
    [
      "a manifest that never responds",
      () => `data-signal="${stage.signalUrl}" data-manifest="/silent.json"`,
      /manifest-unreachable.*silent/,
    ],
    [
      "a manifest whose body stalls",
      () => `data-signal="${stage.signalUrl}" data-manifest="/stalled.json"`,
      /manifest-unreachable.*stalled/,
    ],
    [
      "a manifest that is no JSON",
      () => `data-signal="${stage.signalUrl}" data-manifest="/broken.html"`,
      /manifest-malformed/,
    ],
    [
      "a manifest with a bad path, which only the engine validates,",
      () => `data-signal="${stage.signalUrl}" data-manifest="/bad.json" data-engine-start="eager"`,
      /manifest-malformed.*rivulet manifest/,
    ],
    [
      "a signal URL that is none",
      () => 'data-signal="http://:x" data-manifest="/rivulet.json"',
      /bad-option.*`signal`/,
    ],
    [
      "a signal URL of the wrong kind",
      () => 'data-signal="https://a.example" data-manifest="/rivulet.json"',
      /bad-option.*`signal`.*wss:/,
    ],
  ];
  // The other bad options are refused in test/sdk/page/script-attributes.test.ts, too.
  for (const [what, attributes, complaint] of casesOf(broken)) {
    it(`with ${what} says so once, and the page loads from the origin`, async () => {
      stage.origin.files.set("/bad.json", encode('{"rivulet":1,"resources":[{"path":"../x"}]}'));
      stage.origin.files.set(
        "/broken.html",
        encode(tag(attributes(), '<img data-rivulet="/image.png" alt="">')),
      );
      const viewer = await stage.open("/broken.html");
      assert.equal((await shownImage(viewer)).width, 2);
      // The image does not wait for a server that does not respond.
      await waitFor(() => viewer.console.some((line) => complaint.test(line)), { seconds: 60 });
      const ours = viewer.console.filter((line) => line.startsWith("[rivulet]"));
      assert.equal(ours.length, 1, ours.join("\n"));
      await viewer.close();
    });
  }

  fullTest("in a browser without WebRTC says so once, and the page loads from the origin", async () => {
    stage.origin.files.set("/tag.html", encode(tag(good(), '<img data-rivulet="/image.png" alt="">')));
    const viewer = await stage.open("/tag.html", async (page) => {
      await page.evaluateOnNewDocument(
        "delete globalThis.RTCPeerConnection; delete globalThis.RTCDataChannel",
      );
    });
    assert.equal((await shownImage(viewer)).width, 2);
    // The image does not wait for the engine.
    await waitFor(() => viewer.console.some((line) => line.startsWith("[rivulet]")));
    const ours = viewer.console.filter((line) => line.startsWith("[rivulet]"));
    assert.equal(ours.length, 1, ours.join("\n"));
    assert.match(ours[0] ?? "", /unsupported-browser.*WebRTC/);
  });

  fullTest("with IndexedDB forbidden works, keeps pieces in memory and says so", async () => {
    stage.origin.files.set("/tag.html", encode(tag(good(), '<img data-rivulet="/assets/a.bin" alt="">')));
    const viewer = await stage.open("/tag.html", async (page) => {
      await besideEngine(page, () => {
        IDBFactory.prototype.open = () => {
          throw new DOMException("Storage is forbidden here.", "SecurityError");
        };
      });
    });
    const answer = await viewer.page.evaluate(async () => {
      const rivulet = Reflect.get(window, "Rivulet").current;
      const response: Response = await rivulet.fetch("/assets/b.bin");
      return (await response.arrayBuffer()).byteLength;
    });
    assert.equal(answer, 200_000);
    await waitFor(() => viewer.console.some((line) => /storage-unavailable/.test(line)));
  });
});
