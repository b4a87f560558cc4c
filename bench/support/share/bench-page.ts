import type { Page } from "puppeteer-core";
import { type Chromium, IN_PARALLEL, launchChromium } from "../../../test/support/chromium.ts";
import type { SharePageGlobals, ShareStage } from "../../../test/support/pages/share-stage.ts";

/** Globals of a page of this bench. */
export interface BenchPage extends SharePageGlobals {
  /** The files that this page generated. */
  made?: readonly { readonly path: string; readonly file: File }[];
  arrival?: Arrival;
}

/** How far a receiver is; times are the page's own, ms. */
export interface Arrival {
  readonly openedAt: number;
  /** The first verified piece is on disk. */
  firstAt?: number;
  /** Enough has arrived for the slow start to be over. */
  warmAt?: number;
  warmBytes?: number;
  doneAt?: number;
  error?: string;
}

/** One end of a transfer: a browser of its own, whose default profile is on disk, like a real user's. */
export interface Side {
  readonly chromium: Chromium;
  /** A page of the stage: one that can share. */
  openShare(): Promise<Page>;
  close(): Promise<void>;
}

/** Incognito contexts keep files in memory, in another process, so they would not measure disk writes. */
export async function openSide(stage: ShareStage): Promise<Side> {
  const chromium = await launchChromium({ args: IN_PARALLEL, headless: true });
  return {
    chromium,
    async openShare() {
      const { page } = await stage.open({ context: chromium.browser.defaultBrowserContext() });
      return page;
    },
    close: () => chromium.close(),
  };
}
