import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { certificateFingerprint } from "#sdk/platform/webrtc/fingerprint.ts";
import { type Firefox, launchFirefox } from "../../support/firefox.ts";
import { openShareStage, type ShareStage } from "../../support/pages/share-stage.ts";
import { DISGUISES, printLine } from "../../support/share/disguised-prints.ts";
import { assertFolderArrives } from "./support/folder-transfer.ts";

let stage: ShareStage;
let firefox: Firefox;
before(async () => {
  [stage, firefox] = await Promise.all([openShareStage(), launchFirefox()]);
});
after(async () => {
  await stage?.close();
  await firefox?.close();
});

test("Firefox gets a folder from Chromium, every byte right, and keeps it on disk", async () => {
  await assertFolderArrives(stage, await stage.open(), await stage.open({ browser: firefox.browser }));
});

test("Chromium gets a folder from Firefox, every byte right, and keeps it on disk", async () => {
  await assertFolderArrives(stage, await stage.open({ browser: firefox.browser }), await stage.open());
});

test("what Chromium and Firefox take for an end's certificate is what the proof is bound to, or there is no proof", async (t) => {
  const pages = {
    Chromium: await stage.open(),
    Firefox: await stage.open({ context: firefox.browser.defaultBrowserContext() }),
  };
  const taken: string[] = [];
  for (const [browser, { page }] of Object.entries(pages)) {
    const offer = await page.evaluate(async () => {
      const connection = new RTCPeerConnection();
      connection.createDataChannel("share");
      return (await connection.createOffer()).sdp ?? "";
    });
    assert.ok(certificateFingerprint({ type: "offer", sdp: offer }), `${browser}'s own description`);
    for (const [name, disguised] of Object.entries(DISGUISES)) {
      const sdp = `${offer.replace(/^a=fingerprint:.*$/gm, printLine("ab"))}${disguised("cd")}\r\n`;
      const seen = await page.evaluate(async (sdp) => {
        const connection = new RTCPeerConnection();
        try {
          await connection.setRemoteDescription({ type: "offer", sdp });
          return connection.remoteDescription?.sdp;
        } catch {
          return undefined;
        } finally {
          connection.close();
        }
      }, sdp);
      if (seen?.toUpperCase().includes(Array(32).fill("CD").join(":"))) taken.push(`${browser}: ${name}`);
      if (seen === undefined) continue;
      assert.equal(certificateFingerprint({ type: "offer", sdp }), undefined, `${browser}: ${name}`);
    }
  }
  t.diagnostic(`taken for a fingerprint: ${taken.join("; ")}`);
  assert.ok(taken.length > 0, "No browser takes any of them: this test proves nothing any more.");
  await Promise.all(Object.values(pages).map((each) => each.close()));
});
