import { join } from "node:path";
import { RivuletError } from "../../packages/sdk/src/base/errors.ts";
import { ensureGenerated, GENERATED_DIR, isGenerated } from "../assets/generate.ts";
import type { NetworkState } from "../src/network/state.ts";
import { type BackgroundGallery, drawInBackground } from "./background-gallery.ts";
import type { Channel } from "./live/channel.ts";
import { findFfmpeg } from "./live/find-ffmpeg.ts";
import { type DemoOptions, readOptions, USAGE } from "./options.ts";
import { INTERRUPTED, runViewers } from "./run-viewers.ts";
import { type Site, type SiteOptions, startSite } from "./site.ts";
import { Terminal } from "./terminal.ts";
import { type OwnVideo, openOwnVideo } from "./video/own-video.ts";
import { findSource } from "./video/source.ts";
import { ORIGIN_LATENCY_MS } from "./viewer-bandwidth.ts";

// Tests bring a gallery with small images.
const generatedDir = process.env.RIVULET_DEMO_GENERATED ?? GENERATED_DIR;
const terminal = new Terminal(process.stdout);
const tell = (text: string): void => terminal.line(`  ${text}`);

async function run(options: DemoOptions): Promise<number> {
  if (options.help) {
    process.stdout.write(USAGE);
    return 0;
  }
  const interrupt = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const)
    process.once(signal, () => interrupt.abort());
  let video: OwnVideo | undefined;
  let gallery: BackgroundGallery | undefined;
  try {
    if (options.video !== undefined) {
      const source = await findSource(options.video, process.env.INIT_CWD ?? "");
      const ffmpeg = source.kind === "file" ? await findFfmpeg(process.env) : undefined;
      video = await openOwnVideo(source, { ffmpeg, signal: interrupt.signal, tell });
    }
    if (!video || options.page !== "video") await drawGallery();
    else if (!(await isGenerated(generatedDir))) gallery = drawInBackground(generatedDir, tell);
    return await serve(options, { video, generating: gallery?.done }, interrupt.signal);
  } catch (error) {
    if (interrupt.signal.aborted) return INTERRUPTED;
    throw error;
  } finally {
    await Promise.all([video?.close(), gallery?.stop()]);
  }
}

async function serve(
  options: DemoOptions,
  { video, generating }: Pick<SiteOptions, "video" | "generating">,
  interrupted: AbortSignal,
): Promise<number> {
  // Headless viewers of another page need no encoder, which would compete with them for the CPU.
  const isLiveWanted = options.viewers === 0 || options.page === "live";
  const channel = isLiveWanted ? { ffmpeg: await findFfmpeg(process.env) } : undefined;
  const { port, patience, originMbit, devices } = options;
  const site = await startSite({
    port,
    generatedDir,
    generating,
    patience,
    originMbit,
    channel,
    devices,
    withNetwork: options.viewers === 0,
    video,
    tell,
  });
  try {
    banner(site, options, video);
    if (options.viewers > 0) {
      return await runViewers({ site, options, terminal, interrupted });
    }
    await new Promise<void>((resolve) => {
      if (interrupted.aborted) resolve();
      else interrupted.addEventListener("abort", () => resolve());
    });
    terminal.line(terminal.isTty ? "\n  Closing." : "Closing.");
    return 0;
  } finally {
    await site.close();
  }
}

async function drawGallery(): Promise<void> {
  let drew = false;
  await ensureGenerated(generatedDir, {
    onProgress({ name, done, of }) {
      if (!drew && !terminal.isTty) terminal.line("Generating the gallery's images (first start only) …");
      drew = true;
      terminal.note(`  Generating the gallery's images: ${done + 1} of ${of} (${name})`);
    },
  });
  if (drew) terminal.note("");
}

function banner(
  site: Site,
  { viewers, originMbit, devices }: DemoOptions,
  video: OwnVideo | undefined,
): void {
  const dim = (text: string): string => terminal.style("dim", text);
  terminal.line();
  terminal.line(`  ${terminal.style("teal", "≋")} ${terminal.style("bold", "Rivulet demo")}`);
  terminal.line();
  const url = video ? `${site.url}/video.html` : site.url;
  terminal.line(`  Open       ${terminal.style("bold", terminal.style("teal", url))}`);
  if (video) terminal.line(`  Video      ${video.file?.path ?? join(video.folder, video.playlist)}`);
  terminal.line(`  Status     ${terminal.style("teal", site.statusUrl)}`);
  if (devices)
    terminal.line(`  Devices    ${terminal.style("teal", site.deviceUrl)} (open it on a phone or TV)`);
  else
    terminal.line(
      dim(`  Devices    ${site.deviceUrl} (the device test alone, for an HTTPS proxy or tunnel)`),
    );
  terminal.line(dim(`  Signaling  ${site.signalUrl}`));
  terminal.line(dim(`             --origin-map ${site.originMap}`));
  terminal.line(dim(`  Policy     ${site.policyFile} (edit it, and open pages follow)`));
  if (site.network) terminal.line(dim(`  Super peer ${superPeerText(site.network.state)}`));
  terminal.line(
    dim(`  Origin     ${originMbit} Mbit/s to each viewer, ${ORIGIN_LATENCY_MS} ms latency (--origin-mbit)`),
  );
  if (site.channel) terminal.line(dim(`  Live       ${channelText(site.channel)}`));
  const videoMbit = Math.ceil(video?.file?.mbit ?? 0);
  if (videoMbit > originMbit * 0.8)
    tell(
      `The video has ${videoMbit} Mbit/s, so the first viewer may stall: add --origin-mbit ${videoMbit * 2}.`,
    );
  if (viewers > 0) return;
  terminal.line();
  tell(`${video ? "Let the video play" : "Choose Video"}, then press “Open another viewer” in its panel.`);
  if (!video) terminal.line(dim("  Or play your own: npm start -- --video FILE"));
  terminal.line(dim("  Or use headless viewers: npm start -- --viewers 3       Stop: Ctrl-C"));
}

function superPeerText({ superPeer }: NetworkState): string {
  return superPeer.kind === "running"
    ? superPeer.address
    : `not running, so new viewers need the signaling server. ${superPeer.why}`;
}

function channelText({ clock }: Channel): string {
  if (clock.kind === "burnt-in") return "streaming, with a burnt-in clock";
  return `streaming, without a burnt-in clock. ${clock.why}`;
}

try {
  process.exitCode = await run(readOptions(process.argv.slice(2)));
} catch (error) {
  if (!(error instanceof RivuletError)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = error.code === "bad-option" ? 2 : 1;
}
// After a device test, WebRTC's threads may keep Node running.
setTimeout(() => process.exit(), 500).unref();
