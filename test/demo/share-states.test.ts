import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import type { RivuletError } from "#sdk/base/errors.ts";
import { fullTest } from "#test/support/full.ts";
import type { DemoPage } from "./support/demo-stage.ts";
import {
  drop,
  FAKE_TOKEN,
  type FakeDemo,
  openFakeDemo,
  openFakeReceiver,
  openFakeSender,
} from "./support/fake-share-page.ts";
import { focused, press, says, shownLink } from "./support/share-visitors.ts";

/*
 * The share page in a browser, with a share that does what it is told: states that real ones are in only for a moment, or
 * when something breaks. Real ones are in test/e2e/share/share-page.full.test.ts.
 */

let demo: FakeDemo;
before(async () => {
  demo = await openFakeDemo();
});
after(() => demo?.close());

test("what goes wrong on the way is told in a box of its own, and put away", async () => {
  const visitor = await openFakeReceiver(demo);
  await visitor.page.evaluate(() => {
    const share = window.fakeShare;
    share?.complain("peer-untrusted", "The connection was intercepted: somebody sits in between.");
    share?.complain("peer-untrusted", "The connection was intercepted: somebody sits in between.");
    share?.become({ tracker: "down" });
  });
  await says(visitor, "A connection was closed for your safety");
  await says(visitor, "This site's server cannot be reached");
  assert.equal((await visitor.page.$$(">>> .trouble")).length, 2);
  await visitor.page.evaluate(() => window.fakeShare?.become({ tracker: "up" }));
  await visitor.until(
    async () => (await visitor.page.$$(">>> .trouble")).length,
    (boxes) => boxes === 1,
  );
  await press(visitor, "Dismiss");
  assert.equal((await visitor.page.$$(">>> .trouble")).length, 0);
  assert.deepEqual(visitor.errors, []);
});

/** The page of a receiver who got the first of two files before the share failed. */
async function openFailedReceiver(code: RivuletError["code"], message: string): Promise<DemoPage> {
  const visitor = await openFakeReceiver(demo);
  await visitor.page.evaluate(
    (code, message) => {
      const share = window.fakeShare;
      share?.learn([
        { path: "a.txt", sizeBytes: 1 },
        { path: "b.bin", sizeBytes: 9 },
      ]);
      share?.become({ totalBytes: 10, doneBytes: 1, fileDoneBytes: [1, 0] });
      share?.fail(code, message);
    },
    code,
    message,
  );
  return visitor;
}

test("a disk that is full is told in large letters, and what is complete can still be had", async () => {
  const visitor = await openFailedReceiver(
    "storage-full",
    "There is no room for these files: 12.3 MB are missing.",
  );
  await says(visitor, /Not enough storage space.*12\.3 MB are missing/);
  await says(visitor, "Try again");
  assert.equal((await visitor.page.$$(">>> .trouble")).length, 0);
  assert.ok(await visitor.page.$(">>> [aria-label='Download a.txt']"));
  assert.deepEqual(visitor.errors, []);
});

fullTest("what came can be saved together when the sender has lost the rest", async () => {
  const visitor = await openFailedReceiver("files-missing", '1 of 2 files did not come: "b.bin".');
  await says(visitor, /Some files are missing.*"b\.bin"/);
  await says(visitor, "The files that arrived are stored in this browser.");
  await press(visitor, "Download all as .zip");
  assert.deepEqual(await visitor.page.evaluate(() => window.fakeShare?.calls), ["zip"]);
  assert.deepEqual(visitor.errors, []);
});

test("a wrong password is asked for again, but not for that of somebody else", async () => {
  const visitor = await demo.open(`/share.html${FAKE_TOKEN.replace("A", "P")}`);
  await visitor.page.waitForSelector(">>> #password", { visible: true });
  const type = async (password: string): Promise<void> => {
    await visitor.page.type(">>> #password", password);
    await visitor.page.keyboard.press("Enter");
    await visitor.page.waitForFunction((password) => window.fakePassword === password, {}, password);
    await visitor.page.waitForSelector(">>> .state", { visible: true });
  };
  await type("first");
  await visitor.page.evaluate(() => window.fakeShare?.complain("password-wrong", "The password is wrong."));
  await says(visitor, "Wrong password. Try again.");
  assert.equal(await visitor.page.$eval("rivulet-share >>> :focus", ({ id }) => id), "password");
  await type("second");
  await visitor.page.evaluate(() => {
    const rates = {
      downloadBytesPerSecond: 0,
      uploadBytesPerSecond: 0,
      downloadedBytes: 0,
      uploadedBytes: 0,
    };
    window.fakeShare?.become({ state: "receiving", peers: [{ id: "a", complete: 1, ...rates }] });
    window.fakeShare?.complain("password-wrong", "The two ends have different passwords.");
  });
  await says(visitor, "Source");
  assert.equal(await visitor.page.$(">>> #password"), null);
  assert.deepEqual(visitor.errors, []);
});

fullTest(
  "a sender is asked before those who receive are cut off: by the page, and by the browser",
  async () => {
    const visitor = await openFakeSender(demo);
    const { page } = visitor;
    await page.evaluate(() => {
      const rates = {
        downloadBytesPerSecond: 0,
        uploadBytesPerSecond: 0,
        downloadedBytes: 0,
        uploadedBytes: 0,
      };
      window.fakeShare?.become({ state: "seeding", peers: [{ id: "a", complete: 0.5, ...rates }] });
    });
    await says(visitor, "Sending to 1 person");
    const asked = new Promise<string>((resolve) => {
      page.once("dialog", (dialog) => {
        resolve(dialog.type());
        void dialog.dismiss();
      });
    });
    await page.evaluate(() => location.reload());
    assert.equal(await asked, "beforeunload");
    await press(visitor, "Stop");
    await press(visitor, "Keep sending");
    assert.deepEqual(await page.evaluate(() => window.fakeShare?.calls), []);
    await press(visitor, "Stop");
    await press(visitor, "Stop sending");
    await says(visitor, "This page no longer shares the files.");
    assert.equal(await focused(visitor), "Send again");
    await press(visitor, "Send again");
    await says(visitor, "Create the link");
    assert.deepEqual(visitor.errors, []);
  },
);

fullTest("a file that was changed is named to its sender", async () => {
  const visitor = await openFakeSender(demo);
  await visitor.page.evaluate(() => {
    window.fakeShare?.complain("file-changed", '"notes.txt" was changed since it was shared.');
  });
  await says(visitor, '"notes.txt" was changed since it was shared.');
  assert.deepEqual(visitor.errors, []);
});

fullTest(
  "files that are pasted are added to those that were dropped, and can be taken away again",
  async () => {
    const visitor = await demo.open("/share.html");
    await visitor.page.waitForSelector(">>> .staging", { visible: true });
    await drop(visitor, ["film.mp4"]);
    await says(visitor, "1 file · 5 B");
    await visitor.page.evaluate(() => {
      const clipboardData = new DataTransfer();
      clipboardData.items.add(new File(["123"], "image.png"));
      document.body.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true }));
    });
    await says(visitor, "2 files · 8 B");
    await press(visitor, "Remove film.mp4");
    await says(visitor, "1 file · 3 B");
    assert.deepEqual(visitor.errors, []);
  },
);

fullTest("files that are dropped while a share is open do not take the page's place", async () => {
  const visitor = await openFakeSender(demo);
  assert.equal(await drop(visitor, ["other.txt"]), true);
  assert.equal(await visitor.page.$(">>> .full"), null);
  assert.deepEqual(visitor.errors, []);
});

fullTest("the link is copied where a browser refuses the page its clipboard", async () => {
  const visitor = await openFakeSender(demo);
  const link = await shownLink(visitor);
  await visitor.page.evaluate(() => {
    navigator.clipboard.writeText = () => Promise.reject(new DOMException("Refused.", "NotAllowedError"));
    document.addEventListener("copy", () => {
      document.body.dataset.copied = String(getSelection());
    });
  });
  await press(visitor, "Copy link");
  await says(visitor, "Copied");
  assert.equal(await visitor.page.evaluate(() => document.body.dataset.copied), link);
  assert.deepEqual(visitor.errors, []);
});

fullTest("no state makes a page of 360 pixels scroll sideways", async () => {
  const visitor = await openFakeReceiver(demo);
  await visitor.page.setViewport({ width: 360, height: 700 });
  await visitor.page.evaluate(() => {
    const share = window.fakeShare;
    const long = "a-name-without-any-space-".repeat(8);
    share?.learn([
      { path: `${long}/${long}.txt`, sizeBytes: 5 },
      { path: `${long}/${"長い名前".repeat(40)}`, sizeBytes: 5 },
      { path: `${long}/${"تقرير".repeat(40)}`, sizeBytes: 5 },
    ]);
    share?.become({ state: "waiting", totalBytes: 15, missingBytes: 5, fileDoneBytes: [5, 2, 5] });
    share?.complain("file-changed", long);
  });
  await says(visitor, "are missing");
  const tooWide = await visitor.page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  assert.equal(tooWide, 0);
  assert.deepEqual(visitor.errors, []);
});

const FILM = [{ path: "film.mp4", sizeBytes: 300_000_000 }];

fullTest(
  "a private window says what it can hold before anything is downloaded, and leaves the sender",
  async () => {
    const visitor = await demo.open("/share.html");
    await visitor.page.evaluate((token) => {
      navigator.storage.getDirectory = () => Promise.reject(new DOMException("Private.", "SecurityError"));
      location.hash = token;
    }, FAKE_TOKEN);
    await visitor.page.waitForFunction(() => window.fakeShare);
    await visitor.page.evaluate((files) => void window.fakeShare?.confirm?.(files), FILM);
    await says(visitor, /This private window can hold 268 MB\..*film\.mp4.*300 MB/);
    assert.doesNotMatch(await visitor.text(">>> .state"), /Accept/);
    assert.deepEqual(await visitor.page.evaluate(() => window.fakeShare?.calls), ["discard"]);
    assert.deepEqual(visitor.errors, []);
  },
);

test("the page's own anchors leave a transfer alone, and removing the element ends it", async () => {
  const visitor = await openFakeReceiver(demo);
  const calls = () => visitor.page.evaluate(() => window.fakeShare?.calls ?? []);
  await visitor.page.evaluate(async (files) => {
    window.fakeShare?.learn(files);
    location.hash = "main";
    await new Promise((resolve) => addEventListener("hashchange", resolve));
    document.body.append(...document.querySelectorAll("rivulet-share"));
    window.fakeShare?.become({ state: "receiving", totalBytes: 300_000_000, doneBytes: 150_000_000 });
  }, FILM);
  await says(visitor, "Receiving");
  assert.equal(await visitor.page.title(), "50% · Share files · Rivulet");
  assert.deepEqual(await calls(), []);
  await visitor.page.$eval("rivulet-share", (element) => element.remove());
  await visitor.until(calls, (made) => made.includes("stop"));
  assert.equal(await visitor.page.title(), "Share files · Rivulet");
});

fullTest("files that the page's own content in the element takes are not added to the share", async () => {
  const visitor = await demo.open("/share.html");
  await visitor.page.waitForSelector(">>> .staging", { visible: true });
  await visitor.page.$eval(".intro", (own) =>
    own.addEventListener("drop", (event) => event.preventDefault()),
  );
  await drop(visitor, ["avatar.png"], ".intro");
  await drop(visitor, ["notes.txt"]);
  await says(visitor, "notes.txt");
  assert.doesNotMatch(await visitor.text(">>> .staged"), /avatar/);
});
