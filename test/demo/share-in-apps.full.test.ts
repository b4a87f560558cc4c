import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { Page } from "puppeteer-core";
import { fullTest } from "#test/support/full.ts";
import type { FakeShare } from "#test/support/share/fake-sharing.ts";
import type { DemoPage } from "./support/demo-stage.ts";
import {
  drop,
  FAKE_TOKEN,
  type FakeDemo,
  openFakeDemo,
  openFakeReceiver,
  openFakeSender,
} from "./support/fake-share-page.ts";
import { press, says, shownLink } from "./support/share-visitors.ts";

/* The element among a page's own layout, fields and scripts, with a share that does what it is told. */

let demo: FakeDemo;
before(async () => {
  demo = await openFakeDemo();
});
after(() => demo?.close());

const FILM = [{ path: "film.mp4", sizeBytes: 300 }];

/** A page with this body, once its elements have started. `window.seen` gets their events, each with `running`. */
async function openWith(body: string, hash = ""): Promise<DemoPage> {
  const visitor = await demo.open("/share.html");
  await visitor.page.evaluate(
    async (body, hash) => {
      const seen: string[] = [];
      Object.assign(window, { seen });
      for (const name of ["open", "offer", "link", "progress", "end", "error"])
        document.addEventListener(`rivulet-${name}`, (event) => {
          const { state, reason, error } = (event as CustomEvent).detail;
          const { running } = event.target as HTMLElementTagNameMap["rivulet-share"];
          seen.push([name, state ?? reason ?? error?.code, running && "running"].filter(Boolean).join(" "));
        });
      document.body.replaceChildren();
      history.replaceState(null, "", location.pathname + hash);
      document.body.innerHTML = body;
    },
    body,
    hash,
  );
  await visitor.page.waitForFunction(() =>
    [...document.querySelectorAll("rivulet-share")].every(({ shadowRoot }) =>
      shadowRoot?.querySelector("h2"),
    ),
  );
  return visitor;
}

const ELEMENT = "<rivulet-share></rivulet-share>";
const seen = (page: Page) => page.evaluate("seen.splice(0)");
const staged = (page: Page) =>
  page.$$eval("rivulet-share", (all) =>
    all.map(({ shadowRoot }) => shadowRoot?.querySelector(".staged .name")?.textContent ?? ""),
  );

test("an app gives the element files, and hears of the link, its progress and its end", async () => {
  const visitor = await openWith(ELEMENT, "?session=abc#/files?user=7");
  const { page } = visitor;
  const give = () =>
    page.$eval("rivulet-share", (element) =>
      element.addFiles([new File(["1"], "a.txt")]).catch(({ code }) => code),
    );
  await give();
  await page.click(">>> #wants-password");
  await page.type(">>> #password", "swordfish\n");
  assert.match(await shownLink(visitor), /\/share\.html#\/files\?share=[\w-]+$/);
  assert.equal(await page.evaluate(() => window.fakePassword), "swordfish");
  assert.equal(await give(), "bad-option");
  await page.evaluate(() => {
    window.fakeShare?.become({ state: "seeding" });
    window.fakeShare?.complain("file-changed", "It was changed.");
  });
  await page.$eval("rivulet-share", (element) => element.stop());
  assert.deepEqual(await seen(page), [
    "link running",
    "progress seeding running",
    "error file-changed running",
    "progress stopped",
    "end stopped",
  ]);
  await says(visitor, "Choose files");
});

test("an app hears of an opened link, of the offer, and of a failure", async () => {
  const visitor = await openWith(ELEMENT, FAKE_TOKEN);
  const { page } = visitor;
  await page.evaluate((files) => void window.fakeShare?.confirm?.(files), FILM);
  await press(visitor, "Accept");
  await page.evaluate(() => {
    window.fakeShare?.become({ state: "receiving" });
    window.fakeShare?.fail("storage-full", "No room.");
  });
  await press(visitor, "Try again");
  await says(visitor, "Looking for the sender");
  await page.evaluate((files) => void window.fakeShare?.confirm?.(files), FILM);
  await press(visitor, "Decline");
  assert.deepEqual(await seen(page), [
    ...["open", "offer", "progress receiving running", "progress failed", "error storage-full", "end failed"],
    ...["open", "offer", "end declined"],
  ]);
});

test("the element has a width in every layout, and never more than there is room for", async () => {
  const visitor = await openWith(`
    <div id="grid"><div>${ELEMENT}</div></div><div id="flex"><div>${ELEMENT}</div></div>
    <dialog open>${ELEMENT}</dialog><div popover>${ELEMENT}</div><div id="narrow"><div>${ELEMENT}</div></div>`);
  const widths = await visitor.page.evaluate(() => {
    const styles = {
      grid: "display: grid; place-items: center",
      flex: "display: flex; justify-content: center",
      narrow: "display: flex; width: 240px",
    };
    for (const [id, css] of Object.entries(styles))
      Object.assign(document.getElementById(id)?.style ?? {}, { cssText: css });
    document.querySelector<HTMLElement>("[popover]")?.showPopover();
    return Array.from(document.querySelectorAll("rivulet-share"), ({ scrollWidth }) => scrollWidth);
  });
  assert.deepEqual(widths, [600, 600, 600, 600, 240]);
});

/** False if nothing took it. */
function paste(page: Page, name: string): Promise<boolean> {
  return page.evaluate((name) => {
    const clipboardData = new DataTransfer();
    clipboardData.items.add(new File(["123"], name));
    const focused = document.activeElement?.shadowRoot?.activeElement ?? document.activeElement;
    const options = { clipboardData, bubbles: true, composed: true, cancelable: true };
    return !focused?.dispatchEvent(new ClipboardEvent("paste", options));
  }, name);
}

test("of two elements, each takes only its own drops and pastes, and neither takes the page's", async () => {
  const visitor = await openWith(`<textarea></textarea>${ELEMENT}${ELEMENT}`);
  const { page } = visitor;
  assert.equal(await drop(visitor, ["page.txt"], "body"), false);
  assert.equal(await paste(page, "nobody.png"), false);
  await drop(visitor, ["second.txt"], "rivulet-share + rivulet-share >>> .staging");
  await page.waitForSelector(">>> .staged", { visible: true });
  await page.click("rivulet-share >>> .empty h2");
  await paste(page, "first.png");
  await page.waitForSelector("textarea + rivulet-share >>> .staged", { visible: true });
  assert.deepEqual(await staged(page), ["first.png", "second.txt"]);
  await page.$eval("rivulet-share", (element) => element.remove());
  assert.equal(await paste(page, "only.png"), true);
  await page.focus("textarea");
  assert.equal(await paste(page, "field.png"), false);
});

fullTest("of two elements, one receives a link", async () => {
  const { page } = await openWith(ELEMENT + ELEMENT, FAKE_TOKEN);
  assert.deepEqual(await page.$$eval("rivulet-share", (all) => all.map(({ link }) => link !== "")), [
    true,
    false,
  ]);
});

test("a share outlasts its own link, and asks before a reload or another link ends it", async () => {
  const visitor = await openFakeSender(demo);
  const { page } = visitor;
  const address = page.url();
  await page.evaluate((link) => location.assign(link), await shownLink(visitor));
  await says(visitor, "That is your own link");
  await page.waitForFunction((address) => location.href === address, {}, address);
  await page.evaluate((token) => location.assign(token), FAKE_TOKEN);
  await press(visitor, "Keep sending");
  await page.waitForFunction((address) => location.href === address, {}, address);
  const asked = new Promise((resolve) =>
    page.once("dialog", (dialog) => resolve(dialog.dismiss().then(() => dialog.type()))),
  );
  await page.evaluate(() => location.reload());
  assert.equal(await asked, "beforeunload");
  assert.deepEqual(await page.evaluate(() => window.fakeShare?.calls), []);
});

test("new texts apply at once, and neither they nor a link to # end a transfer", async () => {
  const visitor = await openFakeReceiver(demo);
  const { page } = visitor;
  await page.evaluate((files) => void window.fakeShare?.confirm?.(files), FILM);
  await says(visitor, "Accept");
  await page.evaluate(async () => {
    location.assign("#");
    await new Promise((resolve) => addEventListener("hashchange", resolve));
    Object.assign(document.querySelector("rivulet-share") ?? {}, { texts: { "offer.accept": "Annehmen" } });
  });
  await press(visitor, "Annehmen");
  await says(visitor, "Receiving");
  assert.deepEqual(await page.evaluate(() => window.fakeShare?.calls), []);
});

fullTest("no route ends a download, and a reload asks also while it waits", async () => {
  const { page } = await openWith(ELEMENT, `#/?share=${FAKE_TOKEN.slice(1)}`);
  await page.evaluate(async (files) => {
    window.fakeShare?.learn(files);
    window.fakeShare?.become({ state: "waiting", totalBytes: 300, missingBytes: 300 });
    location.hash = "/";
    await new Promise((resolve) => addEventListener("hashchange", resolve));
    // It waits for its turn, behind the hashchange.
    await document
      .querySelector("rivulet-share")
      ?.addFiles([])
      .catch(() => undefined);
  }, FILM);
  await page.waitForFunction(() => document.title.startsWith("0%"));
  const isAsked = await page.evaluate(() => !dispatchEvent(new Event("beforeunload", { cancelable: true })));
  assert.deepEqual([isAsked, await page.evaluate(() => window.fakeShare?.calls)], [true, []]);
});

fullTest("a question is closed when the page hides the element", async () => {
  const visitor = await openFakeSender(demo);
  await visitor.page.evaluate((token) => location.assign(token), FAKE_TOKEN);
  await says(visitor, "Stop sending?");
  await visitor.page.$eval("rivulet-share", (element) => {
    element.hidden = true;
    return element.stop();
  });
  assert.deepEqual(await visitor.page.evaluate(() => window.fakeShare?.calls), ["stop"]);
});

fullTest("new texts keep a sender's files, password and link", async () => {
  const visitor = await openWith(ELEMENT);
  const { page } = visitor;
  const setTexts = (texts: object) =>
    page.$eval("rivulet-share", (element, texts) => void Object.assign(element, { texts }), texts);
  await drop(visitor, ["a.txt"]);
  await page.locator(">>> #wants-password").click();
  await page.type(">>> #password", "swordfish");
  await setTexts({ "choose.submit": "Los" });
  await press(visitor, "Los");
  const link = await shownLink(visitor);
  await setTexts({ "code.show": "Code zeigen" });
  await says(visitor, "Code zeigen");
  assert.equal(await shownLink(visitor), link);
  assert.deepEqual(await page.evaluate(() => [window.fakePassword, window.fakeShare?.calls]), [
    "swordfish",
    [],
  ]);
});

fullTest("a receiver that has found nobody starts again when `signal` changes", async () => {
  const { page } = await openFakeReceiver(demo);
  const first = await page.evaluateHandle(() => window.fakeShare as FakeShare);
  await page.$eval("rivulet-share", (element) => element.setAttribute("signal", "wss://other.example"));
  await page.waitForFunction((first) => window.fakeShare !== first, {}, first);
  assert.deepEqual(await first.evaluate((share) => share.calls), ["stop"]);
});

fullTest("on a right-to-left page, sizes keep their order and names stand beside their icons", async () => {
  const visitor = await openWith(`<div dir="rtl">${ELEMENT}</div>`);
  await drop(visitor, ["a.txt"]);
  await says(visitor, "a.txt");
  const { isInOrder, gap } = await visitor.page.$eval(">>> .staged li", (row) => {
    const size = row.querySelector(".size")?.firstChild as Node;
    const [digit, unit] = [0, 2].map((at) => {
      const range = new Range();
      range.setStart(size, at);
      range.setEnd(size, at + 1);
      return range.getBoundingClientRect().x;
    });
    const name = new Range();
    name.selectNodeContents(row.querySelector(".name") as Node);
    const gap =
      (row.querySelector(".icon") as Element).getBoundingClientRect().left -
      name.getBoundingClientRect().right;
    return { isInOrder: Number(digit) < Number(unit), gap: Math.round(gap) };
  });
  assert.deepEqual({ isInOrder, gap }, { isInOrder: true, gap: 11 });
});
