import type { TestContext } from "node:test";
import { MIB } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import type { Environment } from "#sdk/client/environment.ts";
import type { RivuletEvents } from "#sdk/client/events.ts";
import type { RivuletOptions } from "#sdk/client/options.ts";
import { formatManifest } from "#sdk/content/manifest.ts";
import { webCryptoSha256 } from "#sdk/platform/crypto.ts";
import { FetchOrigin } from "#sdk/platform/origin/origin.ts";
import { MemoryStore } from "#sdk/platform/store/memory.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { startTestOrigin, type TestOrigin } from "../test-origin.ts";
import { isProbe } from "../test-origin-log.ts";
import { waitFor } from "../wait-for.ts";
import { MemoryNetwork } from "./memory-network.ts";
import { bytesOf, PIECE_BYTES, resourceOf } from "./sample.ts";
import { type TestEnvironment, TestRivulet } from "./test-rivulet.ts";

export const FILES = {
  "video.bin": bytesOf(8 * PIECE_BYTES + 77, 2),
  "data.json": new TextEncoder().encode(JSON.stringify({ hello: "world", list: [1, 2, 3] })),
  "empty.txt": new Uint8Array(),
} as const;
export const VIDEO = FILES["video.bin"];

const NAMES = [
  "stats",
  "piece",
  "peer-connected",
  "peer-disconnected",
  "peer-banned",
  "tracker",
  "problem",
] as const;

/** A visitor's page: its Rivulet and all events that it emitted. */
export interface Visitor {
  readonly rivulet: TestRivulet;
  readonly events: readonly EmittedEvent[];
  /** What went to the page's own fetch, besides the manifest and probes. */
  readonly plain: readonly string[];
  /** As `history.pushState`. */
  moveTo(path: string): void;
  of<Name extends keyof RivuletEvents>(name: Name): RivuletEvents[Name][];
  /** Waits until the event comes, or returns the one that came already. */
  first<Name extends keyof RivuletEvents>(name: Name): Promise<RivuletEvents[Name]>;
}

type EmittedEvent = {
  [Name in keyof RivuletEvents]: { name: Name; event: RivuletEvents[Name] };
}[keyof RivuletEvents];

/** A real origin with files and their manifest, a tracker and a network in memory, and visitors. */
export interface Site {
  readonly origin: TestOrigin;
  readonly network: MemoryNetwork;
  visit(given?: {
    readonly options?: Partial<RivuletOptions>;
    readonly environment?: Partial<TestEnvironment>;
    /** Called before anything has happened. */
    readonly onMade?: (rivulet: TestRivulet) => void;
  }): Visitor;
}

/** `more`: further files that the manifest lists, by name. */
export async function openSite(
  t: TestContext,
  more: Readonly<Record<string, Uint8Array>> = {},
  originOptions: Parameters<typeof startTestOrigin>[0] = {},
): Promise<Site> {
  const resources = [
    await resourceOf("video.bin", VIDEO, "video/mp4"),
    await resourceOf("data.json", FILES["data.json"], "application/json"),
    await resourceOf("empty.txt", FILES["empty.txt"]),
    ...(await Promise.all(Object.entries(more).map(([name, bytes]) => resourceOf(name, bytes)))),
  ];
  const manifest = new TextEncoder().encode(formatManifest({ base: undefined, resources }));
  const files = new Map(
    Object.entries({ ...FILES, ...more }).map(([name, bytes]) => [`/${name}`, bytes] as const),
  );
  const origin = await startTestOrigin({
    ...originOptions,
    files: new Map<string, Uint8Array>([...files, ["/rivulet.json", manifest], ["/other.txt", bytesOf(9)]]),
  });
  const network = new MemoryNetwork();
  const visitors: TestRivulet[] = [];
  forgetSaid();
  // Problems are shown on the console, which a test run need not repeat.
  for (const level of ["error", "info"] as const) t.mock.method(console, level, () => undefined);
  t.after(async () => {
    await Promise.all(visitors.map((rivulet) => rivulet.destroy()));
    await origin.close();
  });
  let seed = 0;
  return {
    origin,
    network,
    visit({ options = {}, environment = {}, onMade } = {}) {
      const plain: string[] = [];
      const fetchPlainly = (input: RequestInfo | URL, init?: RequestInit) => {
        const url = input instanceof Request ? input.url : String(new URL(String(input), origin.url));
        const { pathname, search } = new URL(url);
        if (pathname !== "/rivulet.json" && !isProbe(new Headers(init?.headers).get("range")))
          plain.push(pathname + search);
        return fetch(input instanceof Request ? input : url, init);
      };
      const given = { signal: "wss://signal.invalid", manifest: "/rivulet.json", ...options };
      const platform = {
        ...testEnvironment(origin.url, network, ++seed),
        fetch: fetchPlainly,
        ...environment,
      };
      const rivulet = new TestRivulet(given, platform);
      visitors.push(rivulet);
      onMade?.(rivulet);
      const moveTo = (path: string) => Object.assign(platform, { pageUrl: origin.url + path });
      return { rivulet, plain, moveTo, ...listen(rivulet) };
    },
  };
}

export function testEnvironment(pageUrl: string, network: MemoryNetwork, seed: number): Environment {
  const random = seededRandom(seed);
  return {
    pageUrl: `${pageUrl}/page.html`,
    fetch,
    now: () => performance.now(),
    random,
    randomBytes: (length) => crypto.getRandomValues(new Uint8Array(length)),
    conditions: () => ({
      sharingLimit: "none",
      because: [],
      relayOnly: false,
      onChange: () => () => undefined,
    }),
    hasher: webCryptoSha256,
    transport: () => network.transport(),
    tracker: (options) => network.tracker(options),
    origin: (given = fetch) => new FetchOrigin({ fetch: given, random, retries: 1, backoffMs: 1 }),
    store: async () => new MemoryStore({ quotaBytes: 64 * MIB }),
  };
}

function listen(rivulet: TestRivulet): Pick<Visitor, "events" | "of" | "first"> {
  const events: EmittedEvent[] = [];
  for (const name of NAMES) rivulet.on(name, (event) => events.push({ name, event } as EmittedEvent));
  const of = <Name extends keyof RivuletEvents>(name: Name) =>
    events.filter((one) => one.name === name).map(({ event }) => event as RivuletEvents[Name]);
  return {
    events,
    of,
    first: async (name) => {
      const [first] = of(name);
      return first ?? new Promise((resolve) => rivulet.on(name, resolve));
    },
  };
}

export async function bytesIn(response: Response): Promise<Uint8Array> {
  return new Uint8Array(await response.arrayBuffer());
}

/** Waits until peers have announced the range. A request itself waits only a second for a new peer's bitfield. */
export async function peersHave(
  rivulet: TestRivulet,
  url: string,
  start: number,
  end: number,
): Promise<unknown> {
  await rivulet.ready;
  return waitFor(async () => (await rivulet.client.availability(url, start, end)) === "all");
}
