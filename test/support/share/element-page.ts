import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { ElementHandle, Page } from "puppeteer-core";
import { plant } from "../cli/run-cli.ts";
import { launchFirefox } from "../firefox.ts";
import { waitFor } from "../wait-for.ts";

/* Uses `<rivulet-share>` as a person does, in Chromium and in Firefox. */

/** Waits until the element shows this, and returns all its text. */
export function shows(page: Page, wanted: RegExp): Promise<string> {
  const text = () =>
    page.evaluate(() => {
      const root = document
        .querySelector("rivulet-share")
        ?.shadowRoot?.querySelector<HTMLElement>(".root > div");
      // biome-ignore lint/performance/useDomNodeTextContent: hidden text must not count
      return root?.innerText.replaceAll("\u00a0", " ") ?? "";
    });
  return waitFor(text, { until: (seen) => wanted.test(seen), seconds: 60, otherwise: `Not ${wanted}` });
}

export async function click(page: Page, label: string): Promise<void> {
  const button = await page.waitForFunction(
    (label) =>
      [...(document.querySelector("rivulet-share")?.shadowRoot?.querySelectorAll("button") ?? [])].find(
        ({ textContent, disabled, offsetParent }) => textContent === label && !disabled && offsetParent,
      ),
    { polling: 50 },
    label,
  );
  await (button as ElementHandle).click();
}

/** Chooses files in Chromium's dialog. */
export async function chooseFiles(
  page: Page,
  paths: readonly string[],
  label = "Choose files",
): Promise<void> {
  const chooser = page.waitForFileChooser();
  // A round trip, after which the browser intercepts the dialog.
  await page.evaluate(() => undefined);
  await click(page, label);
  await (await chooser).accept([...paths]);
}

export async function createLink(page: Page): Promise<string> {
  await click(page, "Create the link");
  await page.waitForSelector(">>> #link", { visible: true });
  return page.$eval(">>> #link", (field) => (field as HTMLInputElement).value);
}

const PIXELS_PER_SQUARE = 4;

/** The QR code on the page, as a camera would have it. */
export async function qrBitmap(page: Page): Promise<{ width: number; height: number; data: Uint8Array }> {
  const { size, path } = await page.$eval(">>> .qr", (code) => ({
    size: Number(code.getAttribute("viewBox")?.split(" ")[2]),
    path: code.querySelector("path")?.getAttribute("d") ?? "",
  }));
  const width = size * PIXELS_PER_SQUARE;
  const data = new Uint8Array(width * width * 4).fill(255);
  for (const [, left, top] of path.matchAll(/M(\d+) (\d+)h1v1h-1z/g)) {
    for (let pixel = 0; pixel < PIXELS_PER_SQUARE ** 2; pixel++) {
      const x = Number(left) * PIXELS_PER_SQUARE + (pixel % PIXELS_PER_SQUARE);
      const y = Number(top) * PIXELS_PER_SQUARE + Math.floor(pixel / PIXELS_PER_SQUARE);
      data.fill(0, (y * width + x) * 4, (y * width + x) * 4 + 3);
    }
  }
  return { width, height: width, data };
}

/** Waits until a file of that size is in the folder. */
export function downloaded(folder: string, name: string, sizeBytes: number): Promise<Buffer | undefined> {
  const read = () => {
    try {
      return readFileSync(join(folder, name));
    } catch {
      return undefined;
    }
  };
  return waitFor(read, {
    until: (bytes) => bytes?.length === sizeBytes,
    seconds: 60,
    otherwise: `No ${name}`,
  });
}

/** Accepts a link's one file in Firefox, and returns what arrives in its downloads under that name. */
export async function receiveInFirefox(
  context: TestContext,
  link: string,
  { name, sizeBytes }: { readonly name: string; readonly sizeBytes: number },
): Promise<Buffer | undefined> {
  const folder = plant(context);
  const firefox = await launchFirefox({ "browser.download.folderList": 2, "browser.download.dir": folder });
  context.after(() => firefox.close());
  const page = await firefox.browser.newPage();
  await page.goto(link);
  await click(page, "Accept");
  return downloaded(folder, name, sizeBytes);
}
