import { second } from "#sdk/base/time.ts";
import type { Deadline } from "#sdk/engine/io.ts";
import type { Consumer } from "./consumer.ts";
import type { HostOptions } from "./host-options.ts";
import type { LinkOptions } from "./link.ts";
import type { SimContent } from "./sim-content.ts";
import type { SimHost } from "./sim-host.ts";
import { sizeOf, type World } from "./world.ts";

export const MBIT = 125_000;

/** Deadlines for a page's assets, and for a slower download. */
export const PAGE: Deadline = { firstByteMs: 2.5 * second, minBytesPerSecond: 1_000_000 };
export const DOWNLOAD: Deadline = { firstByteMs: 2.5 * second, minBytesPerSecond: 250_000 };

export interface Visitor {
  readonly host: SimHost;
  readonly consumer: Consumer;
}

/** A host that opens the page and wants the first resource. */
export function visitor(
  world: World,
  content: SimContent,
  options: { deadline?: Deadline; readsUpTo?: number } & Partial<HostOptions> = {},
): Visitor {
  const { deadline = PAGE, readsUpTo, ...host } = options;
  const joined = world.join(host);
  joined.add(content);
  return {
    host: joined,
    consumer: joined.want(content, { deadline, ...(readsUpTo === undefined ? {} : { readsUpTo }) }),
  };
}

/** A host that starts with the whole content. */
export function seeder(world: World, content: SimContent, options: Partial<HostOptions> = {}): SimHost {
  const host = world.join(options);
  host.add(
    content,
    Array.from({ length: content.geometry.pieceCount }, (_, piece) => piece),
  );
  return host;
}

export function link(upMbit: number, downMbit: number, latencyMs = 15): LinkOptions {
  return { upBytesPerSecond: upMbit * MBIT, downBytesPerSecond: downMbit * MBIT, latencyMs };
}

/** A random home link: 1–20 Mbit/s up, 5–50 down, and 10–100 ms from the network core. */
export function homeLink(world: World): LinkOptions {
  const { random } = world;
  return link(1 + 19 * random.next(), 5 + 45 * random.next(), 10 + 90 * random.next());
}

/** `count` visitors with random home links, who arrive within `withinMs`. */
export function crowd(
  world: World,
  content: SimContent,
  options: { readonly count: number; readonly withinMs: number; readonly deadline?: Deadline },
): void {
  for (let i = 0; i < options.count; i++) {
    world.queue.after(world.random.next() * options.withinMs, () => {
      visitor(world, content, { deadline: options.deadline ?? DOWNLOAD, link: homeLink(world) });
    });
  }
  world.run(world.queue.now + options.withinMs);
}

/** What a run cost. `copies` is the origin's egress ÷ the content's size. */
export interface Metrics {
  readonly copies: number;
  readonly originRequests: number;
  /** Of the bytes that peers sent, the share that nobody needed. */
  readonly peerWaste: number;
  readonly originWaste: number;
  /** The share of useful bytes that came from peers. */
  readonly offload: number;
}

export function metrics(world: World, content: SimContent): Metrics {
  const sum = (of: (host: SimHost) => number) => world.hosts.reduce((total, host) => total + of(host), 0);
  const [peers, origin] = [sum((host) => host.usefulPeerBytes), sum((host) => host.usefulOriginBytes)];
  return {
    copies: world.origin.bytes / sizeOf(content),
    originRequests: world.origin.requests,
    peerWaste:
      1 -
      peers /
        Math.max(
          1,
          sum((host) => host.peerBytes),
        ),
    originWaste: 1 - origin / Math.max(1, world.origin.bytes),
    offload: peers / Math.max(1, peers + origin),
  };
}

export function summary(metrics: Metrics): string {
  const percent = (share: number) => `${(100 * share).toFixed(1)} %`;
  return `${metrics.copies.toFixed(2)} copies in ${metrics.originRequests} requests, offload ${percent(metrics.offload)}, wasted of peers ${percent(metrics.peerWaste)}, of the origin ${percent(metrics.originWaste)}`;
}
