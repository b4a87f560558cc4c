import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Page } from "puppeteer-core";
import type { Stage, Viewer } from "../../../support/pages/stage.ts";
import { waitFor } from "../../../support/wait-for.ts";
import { controlled, type PageWindow } from "./worker-page.ts";

/** The folder to which a browser saves its downloads. */
export class DownloadFolder {
  readonly path: string;

  private constructor(path: string) {
    this.path = path;
  }

  static async create(t: Pick<TestContext, "after">): Promise<DownloadFolder> {
    const path = await mkdtemp(join(tmpdir(), "rivulet-downloads-"));
    t.after(() => rm(path, { recursive: true, force: true }));
    return new DownloadFolder(path);
  }

  get firefoxPreferences(): Record<string, unknown> {
    return { "browser.download.folderList": 2, "browser.download.dir": this.path };
  }

  names(): Promise<string[]> {
    return readdir(this.path);
  }

  /** Waits until a download is under way, and has more than this many bytes on disk. */
  async started(bytes = 0, seconds = 20): Promise<void> {
    await waitFor(
      async () => {
        const partial = (await this.names()).find(isPartial);
        return partial !== undefined && (await this.#sizeOf(partial)) > bytes;
      },
      { seconds },
    );
  }

  /** Waits until a file is complete; its SHA-256, hex. */
  async saved(name: string, seconds = 20): Promise<string> {
    await waitFor(async () => (await this.#sizeOf(name)) > 0 && !(await this.names()).some(isPartial), {
      seconds,
    });
    const hash = createHash("sha256");
    for await (const chunk of createReadStream(join(this.path, name))) hash.update(chunk);
    return hash.digest("hex");
  }

  async #sizeOf(name: string): Promise<number> {
    return (await stat(join(this.path, name)).catch(() => undefined))?.size ?? 0;
  }
}

function isPartial(name: string): boolean {
  return /\.(crdownload|part)$/.test(name);
}

/** A visitor with Chromium, whose page the Service Worker controls. */
export async function openDownloader(
  t: TestContext,
  stage: Stage,
  path = "/worker.html",
): Promise<Viewer & { readonly folder: DownloadFolder }> {
  const folder = await DownloadFolder.create(t);
  const viewer = await stage.open(path, (page) => saveTo(page, folder));
  t.after(() => (viewer.context.closed ? undefined : viewer.close()));
  await controlled(viewer.page);
  return { ...viewer, folder };
}

export async function saveTo(page: Page, folder: DownloadFolder): Promise<void> {
  const session = await page.browser().target().createCDPSession();
  const { id } = page.browserContext();
  await session.send("Browser.setDownloadBehavior", {
    behavior: "allow",
    downloadPath: folder.path,
    ...(id && { browserContextId: id }),
  });
}

/** Makes this the page's only link, and clicks it. */
export async function clickLink(page: Page, attributes: string): Promise<void> {
  await page.evaluate((html) => {
    document.body.innerHTML = html;
  }, `<a ${attributes}>Download</a>`);
  await page.click("a");
}

/** The link's `data-rivulet-state`, once that is final. */
export async function finalState(page: Page): Promise<string | undefined> {
  const state = () => page.$eval("a", (link) => link.dataset.rivuletState);
  await waitFor(async () => (await state()) !== "loading");
  return state();
}

/** Waits until the page is connected to a peer. */
export async function connected(page: Page): Promise<void> {
  await waitFor(() =>
    page.evaluate(() => (window as unknown as PageWindow).Rivulet.current.stats.peers.length),
  );
}
