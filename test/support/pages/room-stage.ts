import { join } from "node:path";
import type { BrowserContext, Page } from "puppeteer-core";
import type { MemberId, MemberState, PublicRoom, Room, RoomOptions, RoomStatus } from "#sdk/room/api.ts";
import { startSignalingServer } from "#signaling/index.ts";
import { bundleForBrowser } from "../../../scripts/build/browser.ts";
import { type Chromium, shareChromium } from "../chromium.ts";
import { startTestOrigin, type TestOrigin } from "../test-origin.ts";
import { waitFor } from "../wait-for.ts";
import { watchedPage } from "./watched-page.ts";

const sdkDir = join(import.meta.dirname, "../../../packages/sdk/dist/");

/** What a page's room has reported, in order. */
export interface RoomRecord {
  readonly joins: MemberId[];
  readonly leaves: MemberId[];
  readonly statuses: RoomStatus[];
  /** "code: message" */
  readonly problems: string[];
  /** Of the topic `chat`. */
  readonly messages: { readonly value: unknown; readonly from: MemberId; readonly private: boolean }[];
}

/** What a page of the stage has at hand; `room` and `record` after `join`. */
export interface RoomPageGlobals {
  joinRoom(link: string | PublicRoom, options: RoomOptions): Room;
  newRoomLink(): string;
  room: Room;
  record: RoomRecord;
}

declare const window: RoomPageGlobals;

export interface RoomPage {
  readonly page: Page;
  readonly context: BrowserContext;
  /** Lines of the page's console. */
  readonly console: readonly string[];
  /** Joins this room, or a new one, through the stage's server unless `signal` is given. It does not wait for `ready`. */
  join(link?: string, options?: Partial<RoomOptions>): Promise<{ link: string; id: MemberId; key: string }>;
  record(): Promise<RoomRecord>;
  members(): Promise<{ id: MemberId; key: string; state: MemberState; direct: boolean }[]>;
  /** Waits until there are exactly so many other members. */
  sees(count: number): Promise<void>;
  /** Sends JSON on the topic `chat`. */
  say(value: unknown, to?: MemberId): Promise<void>;
  close(): Promise<void>;
}

export interface RoomPageOptions {
  /** By default a new one in the shared Chromium. For Firefox or your own Chromium: `browser.defaultBrowserContext()`. */
  readonly context?: BrowserContext;
  /** May change the page before it loads. */
  readonly prepare?: (page: Page) => Promise<unknown>;
}

/** A site whose page has the room bundled from source and what was built at `/sdk/`, and its signaling server. */
export interface RoomStage {
  readonly url: string;
  readonly origin: TestOrigin;
  readonly signalUrl: string;
  open(options?: RoomPageOptions): Promise<RoomPage>;
  close(): Promise<void>;
}

/** `modules`: further sources whose exports become globals of the page, such as "#sdk/room/call/index.ts". */
export async function openRoomStage(modules: readonly string[] = []): Promise<RoomStage> {
  const contents = ["#sdk/room/index.ts", ...modules]
    .map((path, at) => `import * as module${at} from "${path}"; Object.assign(window, module${at});`)
    .join("\n");
  const files = new Map([
    ["/room.js", Buffer.from(await bundleForBrowser({ contents, format: "esm" }))],
    [
      "/room.html",
      Buffer.from('<!doctype html><meta charset="utf-8"><script type="module" src="/room.js"></script>'),
    ],
  ]);
  const server = await startSignalingServer({ port: 0, logLevel: "warn" });
  const origin = await startTestOrigin({ files, mounts: { "/sdk/": sdkDir } });
  const contexts = new Set<BrowserContext>();
  let chromium: Promise<Chromium> | undefined;
  const url = `${origin.url}/room.html`;
  const newContext = async () => {
    chromium ??= shareChromium(contexts);
    const context = await (await chromium).browser.createBrowserContext();
    contexts.add(context);
    return context;
  };
  return {
    url,
    origin,
    signalUrl: server.url,
    async open({ context: given, prepare } = {}) {
      const context = given ?? (await newContext());
      const { page, consoleLines } = await watchedPage(context, prepare);
      await page.goto(url);
      const close = () => (given ? page.close() : context.close());
      return { page, context, console: consoleLines, close, ...controls(page, server.url) };
    },
    async close() {
      await (await chromium)?.close();
      await origin.close();
      await server.close();
    },
  };
}

function controls(page: Page, signal: string): Omit<RoomPage, "page" | "context" | "console" | "close"> {
  const members: RoomPage["members"] = () =>
    page.evaluate(() =>
      Array.from(window.room.members.values(), ({ id, key, state, direct }) => ({ id, key, state, direct })),
    );
  return {
    members,
    async join(link, options) {
      await page.evaluate(joinAndRecord, link, { signal, ...options });
      return waitFor(
        () =>
          page.evaluate(() => ({
            link: window.room.link,
            id: window.room.self.id,
            key: window.room.self.key,
          })),
        { until: ({ id }) => id !== "", otherwise: "The member has no id" },
      );
    },
    record: () => page.evaluate(() => window.record),
    async sees(count) {
      await waitFor(members, {
        until: ({ length }) => length === count,
        seconds: 60,
        otherwise: `Not ${count} others`,
      });
    },
    say: (value, to) =>
      page.evaluate((value, to) => window.room.topic("chat").send(value, { to }), value, to),
  };
}

/** Runs in the page. */
function joinAndRecord(link: string | undefined, options: RoomOptions): void {
  const room = window.joinRoom(link ?? window.newRoomLink(), options);
  const record: RoomRecord = { joins: [], leaves: [], statuses: [], problems: [], messages: [] };
  Object.assign(window, { room, record });
  room.on("join", ({ id }) => record.joins.push(id));
  room.on("leave", ({ id }) => record.leaves.push(id));
  room.on("status", (status) => record.statuses.push(status));
  room.on("problem", ({ error }) => record.problems.push(`${error.code}: ${error.message}`));
  room.topic("chat").on("message", (value, about) => record.messages.push({ value, ...about }));
}
