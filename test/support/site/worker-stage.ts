import type { TestContext } from "node:test";
import type { Availability } from "#sdk/client/responses/adoption.ts";
import { type FetchListed, RemoteFetchServer } from "#sdk/page/tabs/remote-fetch.ts";
import { Leaders, type Pages } from "#sdk/site/service-worker/leaders.ts";
import type { ListedFile } from "#sdk/site/service-worker/listed-files.ts";
import type { PageMessage, ServiceWorkerMessage, ToPage } from "#sdk/site/service-worker/messages.ts";
import { bytesOf, PIECE_BYTES, resourceOf } from "../client/sample.ts";
import { useVirtualTime } from "../client/virtual-time.ts";

export const MANIFEST = "https://site.example/rivulet.json";
export const VIDEO = "https://site.example/video.bin";
/** Four pieces, the last of them short. */
export const VIDEO_BYTES = bytesOf(3 * PIECE_BYTES + 77, 5);
export const OTHER_BYTES = bytesOf(VIDEO_BYTES.length, 6);

export async function listedOf(bytes: Uint8Array, mediaType?: string): Promise<ListedFile> {
  const { sizeBytes, pieceBytes, root, hashes } = await resourceOf("video.bin", bytes);
  const about = { manifest: MANIFEST, publishedAt: undefined, isOptedIn: false, isCurrent: async () => true };
  return { url: VIDEO, listedUrl: VIDEO, sizeBytes, pieceBytes, mediaType, root, hashes, ...about };
}

/** The open pages of a browser, by id. */
export class FakePages implements Pages {
  readonly open = new Map<string, ToPage[]>();
  /** How often the worker checked whether a page is open. */
  looks = 0;

  async get(id: string): Promise<{ readonly id: string } | undefined> {
    this.looks++;
    return this.open.has(id) ? { id } : undefined;
  }

  async matchAll() {
    return Array.from(this.open, ([id, received]) => ({
      id,
      postMessage: (message: ToPage) => void received.push(message),
    }));
  }
}

/** A page that leads, and what the worker sent to it. */
export interface LeadingPage {
  readonly received: ServiceWorkerMessage[];
  /** URL and range of each request. */
  readonly asked: (readonly [url: string, range: string | null])[];
  /** How many requests were cancelled. */
  readonly cancels: number;
  /** What the page replies to `available?`, and how often it did. */
  availability: Availability;
  readonly replies: number;
  /** Settles when the worker has all that the page has sent. */
  flush(): Promise<unknown>;
}

/** A worker that has just started, while these pages are open. The test continues in virtual time. */
export function openWorker(t: TestContext, clients: readonly string[] = []) {
  useVirtualTime(t);
  const pages = new FakePages();
  for (const client of clients) pages.open.set(client, []);
  const hadPeers: boolean[] = [];
  const leaders = new Leaders(pages, (_, had) => hadPeers.push(had));
  const ports: MessagePort[] = [];
  t.after(() => {
    for (const port of ports) port.close();
  });
  return {
    pages,
    leaders,
    /** What was reported about leaders, in order: whether one has had other viewers. */
    hadPeers,
    /** Opens a page that leads, and answers with `fetch`. `hasPeers`: whether there are other viewers. */
    lead(
      client: string,
      fetch: FetchListed = async () => undefined,
      {
        manifest = MANIFEST,
        hasPeers = true,
        waitsForPeers = false,
        busyUntil,
        availability = hasPeers ? "all" : "none",
      }: {
        manifest?: string;
        hasPeers?: boolean | null;
        waitsForPeers?: boolean;
        busyUntil?: Promise<unknown>;
        availability?: Availability;
      } = {},
    ): LeadingPage & { reportPeers(hasPeers: boolean, isControl?: boolean): void } {
      const { port1, port2 } = new MessageChannel();
      ports.push(port1);
      const post = (message: PageMessage, transfer: readonly ArrayBuffer[] = []) =>
        port1.postMessage(message, [...transfer]);
      const page = {
        received: [] as ServiceWorkerMessage[],
        asked: [] as [string, string | null][],
        cancels: 0,
        availability,
        replies: 0,
        flush: async () => leaders.get(manifest)?.availability("", { start: 0, end: 0 }, 20_000),
        reportPeers: (hasPeers: boolean, isControl = false) =>
          post({ type: "has-peers", hasPeers, isControl }),
      };
      const server = new RemoteFetchServer({ post }, fetch);
      port1.onmessage = async ({ data }: MessageEvent<ServiceWorkerMessage>) => {
        if (busyUntil) await busyUntil;
        if (data.type === "available?") {
          page.replies++;
          return post({ type: "available", id: data.id, availability: page.availability });
        }
        page.received.push(data);
        if (data.type === "ask") page.asked.push([data.url, data.range]);
        if (data.type === "cancel") page.cancels++;
        if (data.type === "ask" || data.type === "more" || data.type === "cancel") server.receive(data);
      };
      pages.open.set(client, []);
      leaders.lead(manifest, client, port2, { hasPeers, waitsForPeers });
      return page;
    },
  };
}
