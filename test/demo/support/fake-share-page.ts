import type { Dialog } from "puppeteer-core";
import { VIEWER_ARGS } from "#demo/server/run-viewers.ts";
import { bundleForBrowser } from "../../../scripts/build/browser.ts";
import { launchChromium } from "../../support/chromium.ts";
import type { FakeShare } from "../../support/share/fake-sharing.ts";
import { CHEAP_DRAWING } from "./cheap-drawing.ts";
import { DemoPage } from "./demo-stage.ts";
import { press } from "./share-visitors.ts";
import { startSmallSite } from "./small-site.ts";

declare global {
  interface Window {
    /** The last share that the page has opened. */
    fakeShare?: FakeShare;
    /** The password that it was opened with. */
    fakePassword?: string | undefined;
  }
}

/** A token that the fake takes for one; with a password when it begins with P. */
export const FAKE_TOKEN = "#AbCdEfGhIjKlMnOp";

/** The demo's site, without its channel, whose share page does what the test tells its share to do, instead of sharing. */
export interface FakeDemo {
  /** The one page, in a new document: the visitor before has left. */
  open(path: string): Promise<DemoPage>;
  close(): Promise<void>;
}

export async function openFakeDemo(): Promise<FakeDemo> {
  const site = await startSmallSite();
  const contents = `
    import { defineShareElement } from "#sdk/share/element/share-element.ts";
    import { fakeSharing } from "#test/support/share/fake-sharing.ts";
    defineShareElement(fakeSharing((share, password) => {
      window.fakeShare = share;
      window.fakePassword = password;
    }));`;
  const code = await bundleForBrowser({ contents, format: "iife" });
  site.origin.files.set("/sdk/rivulet-share.js", new TextEncoder().encode(code));
  const chromium = await launchChromium({ args: [...VIEWER_ARGS, ...CHEAP_DRAWING] });
  const page = await chromium.browser.newPage();
  let errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error") errors.push(message.text());
  });
  return {
    async open(path) {
      const letGo = (dialog: Dialog): void => void dialog.accept();
      page.on("dialog", letGo);
      // What differs behind the # alone would be the same document.
      await page.goto("about:blank");
      page.off("dialog", letGo);
      errors = [];
      await page.setViewport({ width: 1280, height: 900 });
      await page.goto(site.origin.url + path, { waitUntil: "domcontentloaded" });
      return new DemoPage(page, page.browserContext(), errors);
    },
    async close() {
      await chromium.close();
      await site.close();
    },
  };
}

/** The page of a receiver, whose share is open. */
export async function openFakeReceiver(demo: FakeDemo): Promise<DemoPage> {
  const visitor = await demo.open(`/share.html${FAKE_TOKEN}`);
  await visitor.page.waitForFunction(() => window.fakeShare);
  return visitor;
}

/** The page of a sender of two files, whose share is open. */
export async function openFakeSender(demo: FakeDemo): Promise<DemoPage> {
  const visitor = await demo.open("/share.html");
  await visitor.page.waitForSelector(">>> .staging", { visible: true });
  await drop(visitor, ["film.mp4", "notes.txt"]);
  await press(visitor, "Create the link");
  await visitor.page.waitForSelector(">>> #link", { visible: true });
  return visitor;
}

/** Drops files of that name, by default on the element; false when the browser is left to open them. */
export function drop({ page }: DemoPage, names: readonly string[], on = ">>> .root h2"): Promise<boolean> {
  return page.$eval(
    on,
    (target, names) => {
      const dataTransfer = new DataTransfer();
      for (const name of names) dataTransfer.items.add(new File(["12345"], name));
      const options = { dataTransfer, bubbles: true, composed: true, cancelable: true };
      const events = ["dragenter", "dragover", "drop"].map((type) => new DragEvent(type, options));
      return events.every((event) => !target.dispatchEvent(event));
    },
    names,
  );
}
