import { posix } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Browser, Page } from "puppeteer-core";
import { IN_PARALLEL, launchChromium } from "../../test/support/chromium.ts";
import { blankPage, openStage, type Stage, type StageOptions } from "../../test/support/pages/stage.ts";
import { waitForStats } from "../../test/support/pages/visit.ts";
import { watchedPage } from "../../test/support/pages/watched-page.ts";
import { WARM_UP_BYTES } from "./bare-channel.ts";

/** Where Rivulet's engine runs: where it does by default, or in the page, as without worker support. */
export const ENGINE_HOSTS = { rivulet: "", inPage: 'data-engine-worker="off"' } as const;
export type EngineHost = keyof typeof ENGINE_HOSTS;

/** Pages that have just been opened keep the browser busy for a while, ms. */
export const SETTLE_MS = 700;

/** Two browsers with profiles on disk, and a site with one large file. */
export class PairStage {
  readonly stage: Stage;
  readonly sender: Browser;
  readonly receiver: Browser;
  readonly #bytes: number;
  readonly close: () => Promise<void>;

  private constructor(parts: Pick<PairStage, "stage" | "sender" | "receiver" | "close">, bytes: number) {
    this.stage = parts.stage;
    this.sender = parts.sender;
    this.receiver = parts.receiver;
    this.close = parts.close;
    this.#bytes = bytes;
  }

  static async open(bytes: number, options: Omit<StageOptions, "sizes"> = {}): Promise<PairStage> {
    const stage = await openStage({
      ...options,
      sizes: { "video.bin": bytes, "warm-up.bin": WARM_UP_BYTES },
    });
    const sender = await launchChromium({ args: IN_PARALLEL, networkEnabled: false });
    const receiver = await launchChromium({ args: IN_PARALLEL, networkEnabled: false });
    const close = async () => {
      await sender.close();
      await receiver.close();
      await stage.close();
    };
    return new PairStage({ stage, sender: sender.browser, receiver: receiver.browser, close }, bytes);
  }

  /** A page of a browser that has nothing of the site stored. */
  async page(browser: Browser, path = "/blank.html"): Promise<Page> {
    const { url: origin } = this.stage.origin;
    const { page } = await watchedPage(browser.defaultBrowserContext());
    const session = await page.createCDPSession();
    await session.send("Storage.clearDataForOrigin", { origin, storageTypes: "all" });
    await session.send("Network.clearBrowserCache");
    await session.detach();
    await page.goto(origin + path);
    return page;
  }

  /** A page that has the file, and one that is connected to it and past the connection's slow start. */
  async connect(host: EngineHost, store: "memory" | "indexeddb"): Promise<{ seeder: Page; viewer: Page }> {
    const { origin, signalUrl } = this.stage;
    const attributes = `data-store="${store}" data-patience-ms="60000" ${ENGINE_HOSTS[host]}`;
    origin.files.set("/pair.html", new TextEncoder().encode(blankPage(signalUrl, attributes)));
    const seeder = await this.page(this.sender, "/pair.html");
    await readFile(seeder, "warm-up.bin");
    await readFile(seeder, "video.bin");
    const viewer = await this.page(this.receiver, "/pair.html");
    await waitForStats({ page: viewer }, ({ peers }) => peers.length === 1);
    await readFile(viewer, "warm-up.bin");
    await pause(SETTLE_MS);
    return { seeder, viewer };
  }

  /** From the request to the last byte, ms. Throws unless all came from the peer. */
  async fetchFromPeer(viewer: Page): Promise<number> {
    const before = this.stage.originBytes();
    const { elapsedMs, bytes } = await readFile(viewer, "video.bin");
    if (bytes !== this.#bytes) throw new Error(`The page got ${bytes} bytes of ${this.#bytes}.`);
    if (this.stage.originBytes() !== before)
      throw new Error("The origin got a request, so this was not a pure peer-to-peer transfer.");
    return elapsedMs;
  }
}

/**
 * Reads a file to its end and keeps nothing: by Rivulet where the page has it, or else by the page's own `fetch`. A relative
 * `name` is of `/assets/`.
 */
export function readFile(page: Page, name: string): Promise<{ elapsedMs: number; bytes: number }> {
  return page.evaluate(
    async (url) => {
      const source = Reflect.get(window, "Rivulet")?.current ?? window;
      const startedAt = performance.now();
      const response: Response = await source.fetch(url);
      const reader = response.body?.getReader();
      let bytes = 0;
      for (let part = await reader?.read(); part && !part.done; part = await reader?.read())
        bytes += part.value.byteLength;
      return { elapsedMs: performance.now() - startedAt, bytes };
    },
    posix.resolve("/assets", name),
  );
}
