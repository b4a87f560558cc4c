import type { BrowserContext, Page } from "puppeteer-core";
import { newRoomLink } from "#sdk/room/link.ts";
import { IN_PARALLEL, launchChromium } from "#test/support/chromium.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { bundleForBrowser } from "../../../scripts/build/browser.ts";
import { type Library, MODULES, SERVERS } from "./libraries.ts";
import type { RoomAddress } from "./page.ts";

export interface BenchRoom {
  readonly address: RoomAddress;
  /** A page in a context of its own, which has loaded the library and not joined. */
  open(): Promise<Page>;
}

export interface BenchStage {
  /** With a server and pages of its own, which are gone afterwards. */
  inNewRoom<Result>(library: Library, run: (room: BenchRoom) => Promise<Result>): Promise<Result>;
  close(): Promise<void>;
}

/** PeerJS makes a connection with its public ICE servers while it loads, before any option can turn them off. */
const WITHOUT_ICE_SERVERS = `window.RTCPeerConnection = new Proxy(RTCPeerConnection, {
  construct: (Real, [configuration]) => new Real({ ...configuration, iceServers: [] }),
});`;

export async function openBenchStage(libraries: readonly Library[]): Promise<BenchStage> {
  const files = new Map<string, Uint8Array>();
  for (const library of libraries) {
    const script = await bundleForBrowser({
      contents: `import * as library from ${JSON.stringify(MODULES[library])};
        import { ${library} as joinWith } from "#bench/support/room/joins.ts";
        import { BenchMember } from "#bench/support/room/page.ts";
        window.member = new BenchMember(joinWith(library));`,
      format: "iife",
    });
    files.set(
      `/${library}.js`,
      Buffer.from(`${WITHOUT_ICE_SERVERS} performance.mark("before-library");\n${script}`),
    );
    files.set(
      `/${library}.html`,
      Buffer.from(
        `<!doctype html><meta charset="utf-8"><script type="module" src="/${library}.js"></script>`,
      ),
    );
  }
  const origin = await startTestOrigin({ files });
  const chromium = await launchChromium({ args: IN_PARALLEL });
  return {
    async inNewRoom(library, run) {
      const server = await SERVERS[library]();
      const contexts: BrowserContext[] = [];
      const open = async () => {
        const context = await chromium.browser.createBrowserContext();
        contexts.push(context);
        const page = await context.newPage();
        page.on("pageerror", (error) => console.log(`A page of ${library}: ${error}`));
        await page.goto(`${origin.url}/${library}.html`);
        return page;
      };
      try {
        return await run({ address: { port: server.port, room: newRoomLink() }, open });
      } finally {
        await Promise.all(contexts.map((context) => context.close()));
        await server.close();
      }
    },
    async close() {
      await chromium.close();
      await origin.close();
    },
  };
}
