// A page that cannot use peers still reports its bytes and its playback, so that the offload is that of the whole audience.

import { toHex } from "../../base/bytes.ts";
import { Emitter } from "../../base/emitter.ts";
import type { RivuletError } from "../../base/errors.ts";
import { VERSION } from "../../base/version.ts";
import { BEGIN_MS, LAZY_START_MS } from "../../client/deadlines.ts";
import { checkOptions } from "../../client/option-checks.ts";
import type { RivuletRequestInit } from "../../client/playback.ts";
import type { QualityReader } from "../../client/quality/page-quality.ts";
import type { StartWaiting, WaitingPlugin, WaitingVisit } from "../../client/waiting-plugin.ts";
import { randomBytes, SECRET_BYTES } from "../../platform/crypto.ts";
import { within } from "../../platform/timers.ts";
import { webRtcSupported } from "../../platform/webrtc/support.ts";
import { firstFrames } from "../first-frames.ts";
import type { WaitingPage } from "../presence/waiting-page.ts";

/** See `VisitState`. */
interface FailedVisit extends Omit<WaitingVisit, "held" | "isWanted" | "page" | "spillHeld"> {
  readonly base: string;
  readonly lastSegment: readonly [url: string, init: RivuletRequestInit] | undefined;
  readonly plugins: WaitingPlugin[];
  readonly scripts: { load(name: "waiting-reports"): Promise<{ readonly start: StartWaiting }> };
}

interface Failure {
  readonly error: RivuletError;
  /** Aborts when the instance is destroyed. */
  readonly signal: AbortSignal;
  /** The first script has it already. */
  readonly WaitingPage: typeof WaitingPage;
}

/** Call it with the visitor's consent. Rejects if a script is missing, or an option is invalid: it may be one for privacy. */
export async function reportOriginOnly(visit: FailedVisit, failure: Failure): Promise<void> {
  const { options, scripts } = visit;
  const { error, signal } = failure;
  if (visit.version !== VERSION || !isBrowserPage() || !options.signal) return;
  checkOptions(options, visit.base);
  if (!visit.lastSegment) await within(BEGIN_MS, new Promise<void>((resolve) => (visit.onHeld = resolve)));
  await within(LAZY_START_MS, firstFrames(document.querySelectorAll("video")));
  const { start } = await scripts.load("waiting-reports");
  if (signal.aborted) return;

  const { manifest, ...others } = options;
  // The manifest says which of the page's requests count.
  const countsFiles = visit.requests && crypto.subtle && manifest?.startsWith("http");
  const page = new failure.WaitingPage(
    { ...others, ...(countsFiles && { manifest }), streamDiscovery: false },
    { wake: () => undefined, explain: () => undefined },
    {
      originOnly: {
        cause: error.code === "insecure-context" || webRtcSupported() ? "not-running" : "no-webrtc",
        secret: toHex(randomBytes(SECRET_BYTES)),
      },
    },
  );
  const { presence } = page;
  signal.addEventListener("abort", () => page.stop());
  // The socket has no other use.
  presence.on("change", () => presence.welcome && !presence.welcome.reportMs && page.stop());
  const noteTitle = () => visit.lastSegment && page.played(...visit.lastSegment);
  noteTitle();
  await page.responded(LAZY_START_MS);
  if (signal.aborted) return;

  // That of an engine which did not start would take the measurements.
  (visit.quality as Partial<QualityReader>).close?.();
  const reported = withoutEvents(visit);
  const plugin = start(reported, page);
  signal.addEventListener("abort", plugin.close);
  visit.quality = reported.quality;
  visit.onHeld = () => {
    noteTitle();
    reported.onHeld?.();
  };
  visit.plugins.push({
    stats() {
      const { tracker, group, ...measured } = plugin.stats();
      return measured;
    },
    close: plugin.close,
  });
}

/** Not a worker, a server, or the simulated DOM of an app's unit tests. */
function isBrowserPage(): boolean {
  return "document" in globalThis && "isSecureContext" in globalThis;
}

/** The instance has failed, so its listeners hear nothing of this connection. It holds no segments. */
function withoutEvents(visit: FailedVisit): WaitingVisit {
  const { account, media, options, quality, requests, siteOptions, stats } = visit;
  return {
    version: visit.version,
    account,
    media,
    options,
    quality,
    siteOptions,
    stats,
    ...(requests && { requests }),
    isWanted: false,
    page: { emitter: new Emitter() },
    held: { latest: [] },
    onHeld: undefined,
    spillHeld: () => undefined,
  };
}
