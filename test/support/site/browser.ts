import type { TestContext } from "node:test";
import type { Client } from "#sdk/client/client.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { NO_STATS } from "#sdk/client/stats/statistics.ts";
import { BaseRivulet } from "#sdk/page/base-rivulet.ts";
import { tabsName } from "#sdk/page/site-tabs.ts";
import { JoinedPage } from "#sdk/page/tabs/joined-page.ts";
import { LeaderTab } from "#sdk/page/tabs/leader-tab.ts";
import type { RoleEnvironment } from "#sdk/page/tabs/tab-role.ts";
import { bytesOf } from "../client/sample.ts";
import { useVirtualTime } from "../client/virtual-time.ts";
import { FakeEngine, type Files } from "./fake-engine.ts";
import { FakeLocks } from "./fake-locks.ts";

export const VIDEO_BYTES = bytesOf(12_345);
const PAGE = "https://site.example/page.html";
export const VIDEO = "https://site.example/video.bin";

let sites = 0;

/** A browser with tabs of one site. The leading tab creates an engine, which starts by itself unless `next.starts` is false. */
export interface FakeBrowser {
  readonly engines: FakeEngine[];
  /** Paths that the page's own `fetch` requested. */
  readonly plain: string[];
  /** Timers of minutes, for which a test does not wait. */
  readonly lateTimers: (() => void)[];
  readonly locks: FakeLocks;
  /** Name of the channel of all tabs. */
  readonly channel: string;
  readonly onLead: { tab: LeaderTab; over: boolean }[];
  /** Files, version and start of the engines that are created from now on. */
  next: { files: Files; version: number; starts: boolean };
  open(
    overrides?: Partial<RoleEnvironment & { consent: Promise<void> }>,
    options?: Partial<RivuletOptions>,
  ): BaseRivulet;
}

/** The test continues in virtual time. */
export function openBrowser(t: TestContext): FakeBrowser {
  useVirtualTime(t);
  const manifest = `/rivulet-${++sites}.json`;
  const tabs: BaseRivulet[] = [];
  const { setTimeout } = globalThis;
  const browser: FakeBrowser = {
    engines: [],
    plain: [],
    lateTimers: [],
    locks: new FakeLocks(),
    channel: tabsName({ manifest: new URL(manifest, PAGE).href }),
    onLead: [],
    next: { files: new Map([[VIDEO, VIDEO_BYTES]]), version: 1, starts: true },
    open(overrides = {}, options = {}) {
      class Engine extends FakeEngine {
        constructor() {
          super(browser.next.files, browser.next.version);
          browser.engines.push(this);
          if (browser.next.starts) this.start();
        }
      }
      const given = { signal: "wss://signal.invalid", manifest, ...options };
      const environment: RoleEnvironment = {
        pageUrl: PAGE,
        locks: browser.locks,
        loadEngine: async () => (parts) =>
          new LeaderTab({ ...parts, engine: new Engine() as unknown as Client }),
        onLead: (leader) => {
          const leading = { tab: leader, over: false };
          browser.onLead.push(leading);
          return () => {
            leading.over = true;
          };
        },
      };
      // Not copied: the page's address may change.
      Object.defineProperties(environment, Object.getOwnPropertyDescriptors(overrides));
      const absolute = { ...given, manifest: new URL(given.manifest, environment.pageUrl).href };
      let hasConsent = !overrides.consent;
      let joining: Promise<JoinedPage>;
      const tab = new BaseRivulet({
        get pageUrl() {
          return environment.pageUrl;
        },
        get hasConsent() {
          return hasConsent;
        },
        join(parts) {
          joining = Promise.resolve(overrides.consent).then(() => {
            hasConsent = true;
            return new JoinedPage(absolute, environment, parts);
          });
          return joining;
        },
        waitFor: () => joining.then(Boolean),
        fetch: (input, init) => fetch(input, init),
        fetchSegment: (url, init) => fetch(url, init),
        mayServe: (_, init) => (init?.method ?? "GET") === "GET",
        stats: NO_STATS,
        options: absolute,
        setSwitches: (switches) => void Object.assign(absolute, switches),
        ...{
          wake() {},
          explain() {},
          hold() {},
          measure() {},
          bypassed() {},
          stopSeeding() {},
          fail() {},
          close() {},
        },
      });
      tabs.push(tab);
      return tab;
    },
  };
  t.mock.method(globalThis, "fetch", async (input: RequestInfo | URL) => {
    browser.plain.push(new URL(String(input), PAGE).pathname);
    return new Response("the origin's own");
  });
  t.mock.method(globalThis, "setTimeout", (callback: () => void, ms: number, ...args: []) => {
    // Those with arguments are not ours: `fetch` sets them for the idle sockets of earlier tests.
    if (ms < 10_000 || args.length > 0) return setTimeout(callback, ms, ...args);
    browser.lateTimers.push(callback);
    return undefined;
  });
  // Keeps problems, which these tests cause, out of the test's output.
  t.mock.method(console, "error", () => undefined);
  t.after(async () => {
    await Promise.all(tabs.map((tab) => tab.destroy()));
    for (const late of browser.lateTimers) late();
  });
  return browser;
}
