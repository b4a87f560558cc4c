import { join } from "node:path";
import { startSignalingServer } from "#signaling/index.ts";
import { IN_PARALLEL, launchChromium } from "../../test/support/chromium.ts";
import { Relay } from "../../test/support/relay.ts";
import { startTestOrigin, type TestOrigin } from "../../test/support/test-origin.ts";
import { Pace } from "../../test/support/test-origin-pace.ts";
import { startBittorrentTracker } from "../../test/support/third-party/bittorrent-tracker.ts";
import type { Engine } from "../../test/support/video/engines.ts";
import { playerPages } from "../../test/support/video/player-pages.ts";
import { openViewer, type VideoViewer, type VisitOptions } from "../../test/support/video/viewer.ts";
import { CDN_CORS, pageOrigin } from "./two-origins.ts";

const HLS = join(import.meta.dirname, "../../node_modules/hls.js/dist/");
/** Tells the origin whose link to use. It is CORS-safelisted: a custom header would add a preflight to each request. */
const VIEWER_HEADER = "content-language";

/** A viewer's connection to the origin. Connections between viewers are not limited. */
export interface LinkOptions {
  /** Time to first byte of each response, ms. */
  readonly latencyMs: number;
  readonly bytesPerSecond: number;
}

/** A typical home connection: 20 Mbit/s, and a distant origin. */
export const HOME_LINK: LinkOptions = { latencyMs: 40, bytesPerSecond: 2_500_000 };

type Closer = () => Promise<unknown>;

export interface VideoStageOptions {
  readonly engines: readonly Engine[];
  readonly files?: ReadonlyMap<string, Uint8Array>;
}

/** A site with a stream, what the engines need beside it, and a browser for its viewers. */
export interface VideoStage {
  readonly origin: TestOrigin;
  /** A viewer with its own browser context and link. `playlist` and `manifest` are paths at `origin`. */
  open(visit: VisitOptions): Promise<VideoViewer>;
  /** Makes the signaling server and the tracker unreachable, so that new viewers find no peers. */
  stopSignaling(): Promise<void>;
  /** Makes them reachable again, at the same addresses. */
  restoreSignaling(): Promise<void>;
  close(): Promise<void>;
}

export async function openVideoStage(options: VideoStageOptions): Promise<VideoStage> {
  const { engines, files = new Map() } = options;
  const links = new Map<string, { readonly site: Pace; readonly video: Pace }>();
  const closers: Closer[] = [];
  const close = async () => {
    for (const one of closers.reverse()) await one().catch((error: unknown) => console.error(error));
    closers.length = 0;
  };
  try {
    const pages = await playerPages(engines);
    const introducers = await startSignaling(engines, closers);
    const origin = await startTestOrigin({
      files: new Map([...pages, ...files]),
      mounts: { "/hls/": HLS },
      compress: true,
      ...CDN_CORS,
      paceOf: ({ headers, url }) => {
        const paces = links.get(String(headers[VIEWER_HEADER]));
        return /^\/(bench|hls)\//.test(url ?? "") ? paces?.site : paces?.video;
      },
    });
    closers.push(() => origin.close());
    const chromium = await launchChromium({
      headless: true,
      args: [...IN_PARALLEL, "--autoplay-policy=no-user-gesture-required", "--mute-audio"],
    });
    closers.push(() => chromium.close());
    let opened = 0;
    return {
      origin,
      open: (visit) => {
        const viewer = String(++opened);
        const site = paceOf(HOME_LINK);
        links.set(viewer, { site, video: visit.videoLink ? paceOf(visit.videoLink) : site });
        const { signal, tracker } = introducers;
        return openViewer({
          browser: chromium.browser,
          url: pageOrigin(origin),
          signal,
          tracker,
          visit: {
            ...visit,
            playlist: origin.url + visit.playlist,
            manifest: origin.url + visit.manifest,
            prepare: async (page) => {
              await page.setExtraHTTPHeaders({ [VIEWER_HEADER]: viewer });
              await visit.prepare?.(page);
            },
          },
        });
      },
      stopSignaling: async () => {
        await introducers.cut();
      },
      restoreSignaling: async () => {
        await introducers.mend();
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

function paceOf({ latencyMs, bytesPerSecond }: LinkOptions): Pace {
  return new Pace(latencyMs, bytesPerSecond);
}

interface Introducers {
  readonly signal: string;
  readonly tracker: string;
  cut(): Promise<unknown>;
  mend(): Promise<unknown>;
}

/** Rivulet's signaling server and P2P Media Loader's tracker, both on this machine. */
async function startSignaling(engines: readonly Engine[], closers: Closer[]): Promise<Introducers> {
  const signaling = await startSignalingServer({ port: 0, logLevel: "warn" });
  closers.push(() => signaling.close());
  const ports = [signaling.port];
  if (engines.includes("p2pml")) {
    const tracker = await startBittorrentTracker();
    closers.push(() => tracker.close());
    ports.push(tracker.port);
  }
  const relays = await Promise.all(ports.map((port) => Relay.open(port)));
  const cut = () => Promise.all(relays.map((relay) => relay.cut()));
  closers.push(cut);
  const [signal = "", tracker = ""] = relays.map(({ port }) => `ws://127.0.0.1:${port}`);
  return { signal, tracker, cut, mend: () => Promise.all(relays.map((relay) => relay.mend())) };
}
