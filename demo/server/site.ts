import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { RivuletError } from "../../packages/sdk/src/base/errors.ts";
import { buildManifest } from "../../packages/sdk/src/cli/manifest-builder.ts";
import { modifiedNow } from "../../test/support/static-files.ts";
import { startTestOrigin, type TestOrigin, type TestOriginOptions } from "../../test/support/test-origin.ts";
import { readCertificate, selfSignedCertificate } from "./device/certificate.ts";
import { type Gateway, openGateway } from "./device/gateway.ts";
import { serveDeviceRuns } from "./device/runs.ts";
import { type Channel, openChannel } from "./live/channel.ts";
import type { Ffmpeg } from "./live/find-ffmpeg.ts";
import { isLocalRequest } from "./local-request.ts";
import { openSwitch, type SignalingSwitch } from "./network/signaling-switch.ts";
import { runSuperPeer } from "./network/super-peer.ts";
import { DEFAULT_ORIGIN_MBIT, type DemoPage, type DeviceAccess } from "./options.ts";
import { renderPages } from "./pages.ts";
import { startDemoSignaling } from "./signaling.ts";
import { routeUpgrades } from "./upgrades.ts";
import type { OwnVideo } from "./video/own-video.ts";
import { HLS_JS, playerFor } from "./video/recipe.ts";
import { pacePerViewer } from "./viewer-bandwidth.ts";

const DEFAULT_PORT = 8080;
const DEFAULT_DEVICE_PORT = 8443;
const DEFAULT_PROXIED_PORT = 8480;
const DEFAULT_SIGNAL_PORT = 8787;
/** As strict as a careful site's: no inline script or style, nothing from elsewhere. hls.js brings its worker as a blob. */
const CSP =
  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; media-src 'self' blob:; " +
  "connect-src 'self' blob: ws: wss: http://127.0.0.1:*; worker-src 'self' blob:; frame-src 'self'; base-uri 'none'; form-action 'none'; " +
  "frame-ancestors 'none'";

export interface SiteOptions {
  /** Of the pages; undefined takes 8080, or a free port when that is in use. */
  readonly port: number | undefined;
  /** The folder that `ensureGenerated` has filled. */
  readonly generatedDir: string;
  /** Present while that folder is still being filled: resolves with whether it was. The site starts without it. */
  readonly generating?: Promise<boolean> | undefined;
  /** How long the gallery's files wait for other viewers, seconds; undefined leaves that to the SDK. */
  readonly patience?: number | undefined;
  /** What the origin sends to each viewer, Mbit/s. */
  readonly originMbit?: number;
  /** The live channel; undefined: it is not on air. */
  readonly channel: { readonly ffmpeg: Ffmpeg | undefined } | undefined;
  /** Whether the network page gets its switch and its super peer. */
  readonly withNetwork?: boolean;
  /** Where other devices reach the device page; undefined: only through a proxy on this machine. */
  readonly devices?: DeviceAccess | undefined;
  /** What the video page plays; undefined: the clip. */
  readonly video?: OwnVideo | undefined;
  /** Called with a sentence for the person who runs the demo. */
  readonly tell?: (sentence: string) => void;
}

export interface Site {
  readonly origin: TestOrigin;
  /** What a person types; `localhost` rather than an address, so that "Open another viewer" can use names below it. */
  readonly url: string;
  readonly signalUrl: string;
  readonly statusUrl: string;
  readonly policyFile: string;
  /** The signaling server's `--origin-map`, for the video page. */
  readonly originMap: string;
  /** URL paths of the folders that hold the files that each page's viewers share. */
  readonly folders: Readonly<Record<DemoPage, string>>;
  readonly channel: Channel | undefined;
  readonly network: SignalingSwitch | undefined;
  /** The device page alone: for other devices, or without `devices` for a proxy. */
  readonly deviceUrl: string;
  close(): Promise<void>;
}

const CLIP = "/media/clip/";
const modulesDir = join(import.meta.dirname, "../../node_modules/");
const publicDir = join(import.meta.dirname, "../public/");
const sdkDir = join(import.meta.dirname, "../../packages/sdk/dist/");

/** Starts the origin, the signaling server and the live channel on this machine's loopback address. */
export async function startSite({
  port,
  generatedDir,
  generating,
  patience,
  originMbit = DEFAULT_ORIGIN_MBIT,
  channel: wanted,
  withNetwork = false,
  devices,
  video,
  tell = () => {},
}: SiteOptions): Promise<Site> {
  const files = new Map<string, Uint8Array>();
  // A new path at each start, because browsers have stored the last video's segments by their URLs.
  const videoPath = video ? `/video/${randomBytes(3).toString("hex")}/` : CLIP;
  const folders = { gallery: "/generated/gallery/", video: videoPath, live: "/live/" };
  const galleryDir = join(generatedDir, "gallery");
  // For the page "Together". The video page has no manifest.
  await addManifest(files, CLIP, join(publicDir, CLIP), ["*.m3u8"]);
  // At the site's root, whose pages are then in its scope.
  files.set("/rivulet-sw.js", new Uint8Array(await readFile(join(sdkDir, "rivulet-sw.js"))));
  for (const { script, file } of new Set([HLS_JS, playerFor(video?.playlist ?? "")]))
    files.set(`/${script}`, new Uint8Array(await readFile(join(modulesDir, file))));
  const closers: (() => Promise<void>)[] = [];
  let isClosed = false;
  let lateGallery: Promise<void> | undefined;
  const close = async (): Promise<void> => {
    isClosed = true;
    // It may yet add a closer.
    await lateGallery;
    await Promise.all(closers.map((closer) => closer()));
  };
  try {
    let showPages = async (): Promise<void> => {};
    const channel = wanted && (await openChannel({ ...wanted, onClock: () => void showPages(), tell }));
    if (channel) closers.push(() => channel.close());
    const origin = await listen(port, {
      root: publicDir,
      mounts: {
        "/sdk/": sdkDir,
        "/generated/": generatedDir,
        ...(channel ? { [folders.live]: channel.folder } : {}),
        ...(video && { [videoPath]: video.folder }),
      },
      ...(video && { admits: isLocalRequest }),
      files,
      headers: { "Content-Security-Policy": CSP },
      compress: true,
      paceOf: pacePerViewer(originMbit),
    });
    closers.push(() => origin.close());
    // Each viewer has a host name of its own, so the video is on the address, as on a CDN.
    const videoUrl = origin.url + folders.video;
    const liveUrl = origin.url + folders.live;
    const originMap = `${videoUrl}=${video?.folder ?? relative("", join(publicDir, CLIP))}`;
    const signaling = await onPortOrFree(DEFAULT_SIGNAL_PORT, (at) => startDemoSignaling(at, originMap));
    closers.push(() => signaling.close());
    const { url: signalUrl, statusUrl, policyFile } = signaling;
    showPages = async () => {
      const clock = channel?.clock ?? OFF_AIR;
      const facts = { signalUrl, statusUrl, videoUrl, video, liveUrl, patience, originMbit, clock };
      const pages = await renderPages(publicDir, facts);
      for (const [path, bytes] of pages) origin.files.set(path, bytes);
    };
    await showPages();
    const upgrades = routeUpgrades(origin.server);
    closers.push(await serveDeviceRuns(origin, upgrades));
    const gateway = await admitDevices(devices, origin);
    closers.push(gateway.close);
    const network = withNetwork ? await openSwitch(upgrades, tell) : undefined;
    if (network) closers.push(network.close);
    const openGallery = async (): Promise<void> => {
      await addManifest(origin.files, folders.gallery, galleryDir, []);
      if (!network) return;
      const manifestUrl = `${origin.url}${folders.gallery}rivulet.json`;
      closers.push(await runSuperPeer({ galleryDir, manifestUrl, onState: network.setSuperPeer }));
    };
    if (generating) {
      network?.setSuperPeer({ kind: "missing", why: "It starts once the gallery's images are there." });
      void generating.then((isFilled) => {
        if (!isFilled || isClosed) return;
        lateGallery = openGallery().then(
          () => tell("The gallery's images are ready."),
          (error: Error) => tell(`The gallery could not be opened: ${error.message}`),
        );
      });
    } else await openGallery();
    return {
      origin,
      url: origin.url.replace("127.0.0.1", "localhost"),
      signalUrl,
      statusUrl,
      policyFile,
      originMap,
      folders,
      channel,
      network,
      deviceUrl: gateway.url,
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

const OFF_AIR = {
  kind: "none",
  why: "The live stream is off: start the demo without --viewers.",
} as const;

/** Hashes `directory`, and serves its manifest from inside the URL path `folder`. */
async function addManifest(
  files: Map<string, Uint8Array>,
  folder: string,
  directory: string,
  exclude: readonly string[],
): Promise<void> {
  const built = await buildManifest({ directory, exclude });
  // A first start has just drawn the gallery, and pages do not share a file that is newer than its manifest.
  files.set(`${folder}rivulet.json`, modifiedNow(new TextEncoder().encode(built.text)));
}

async function admitDevices(devices: DeviceAccess | undefined, origin: TestOrigin): Promise<Gateway> {
  const sitePort = Number(new URL(origin.url).port);
  if (!devices)
    return onPortOrFree(DEFAULT_PROXIED_PORT, (port) =>
      openGateway({ host: "127.0.0.1", port, certificate: undefined, sitePort }),
    );
  const { host, tls } = devices;
  const certificate = await (tls ? readCertificate(tls.certFile, tls.keyFile) : selfSignedCertificate(host));
  return onPortOrFree(DEFAULT_DEVICE_PORT, (port) => openGateway({ host, port, certificate, sitePort }));
}

async function listen(port: number | undefined, options: TestOriginOptions): Promise<TestOrigin> {
  if (port === undefined)
    return onPortOrFree(DEFAULT_PORT, (at) => startTestOrigin({ ...options, port: at }));
  try {
    return await startTestOrigin({ ...options, port });
  } catch (cause) {
    throw new RivuletError(
      "connection-failed",
      `Port ${port} is not available: choose another with --port.`,
      { cause },
    );
  }
}

async function onPortOrFree<Server>(port: number, start: (port: number) => Promise<Server>): Promise<Server> {
  try {
    return await start(port);
  } catch {
    return start(0);
  }
}
