import { hasPrivateDirective, variesByVisitor } from "../../base/http.ts";
import { minute, second } from "../../base/time.ts";
import { lifetimeMs, mayBeEdited } from "../../platform/origin/freshness.ts";
import { type Finding, ok, warning, worstOf } from "./checklist.ts";
import type { Sample } from "./file-sample.ts";
import { warnOf } from "./files.ts";
import type { SiteManifest } from "./manifest-reader.ts";
import { workerUrlOf } from "./service-worker.ts";
import type { Setup } from "./setup.ts";

/** GitHub Pages sends this with every file, and cannot be configured. */
const MAX_LIFETIME_MS = 10 * minute;
const MAX_LIVE_LIFETIME_MS = 2 * second;

/** A hash or a version in the path, or any query. */
const VERSIONED = /\?.|[/._@-](v?\d+\.\d+|v\d+|(?=[a-z]*\d)[a-z\d]{8,})[/._-]/i;

/** The files that the Service Worker leaves to the origin, and the fix. */
const BYPASSES = {
  "with Cache-Control: private, or a Vary such as Cookie or Accept":
    "Remove those headers from public files.",
  "that redirect": "Serve them at their listed URLs.",
  "that are newer than the manifest": "Upload the manifest last.",
  "that may be newer than the manifest":
    "Send Last-Modified with both, or Cache-Control: immutable with files that never change.",
};

export function bypassOf(
  { file, response, isCrossOrigin }: Sample,
  { index }: SiteManifest,
): keyof typeof BYPASSES | undefined {
  const [control, modified] = [
    response.headers.get("cache-control") ?? "",
    response.headers.get("last-modified"),
  ];
  // CORS hides Vary from the page.
  const vary = isCrossOrigin ? null : response.headers.get("vary");
  if (variesByVisitor(vary) || hasPrivateDirective(control))
    return "with Cache-Control: private, or a Vary such as Cookie or Accept";
  if (response.isRedirected) return "that redirect";
  const listed = { ...file, listedUrl: file.url.href, publishedAt: index.publishedAt };
  if (/immutable/i.test(control) || !mayBeEdited(listed, modified)) return undefined;
  return `that ${modified && index.publishedAt ? "are" : "may be"} newer than the manifest`;
}

export function checkCaching(setup: Setup, manifest: SiteManifest, samples: readonly Sample[]): Finding {
  const { response, index } = manifest;
  const ms = lifetimeMs(response.headers, Date.now());
  const isVersioned = !index.live && VERSIONED.test(setup.options.manifest.replace(/^\w+:\/\/[^/]*/, ""));
  const isLong = ms > (index.live ? MAX_LIVE_LIFETIME_MS : MAX_LIFETIME_MS) && !isVersioned;
  const hasWorker = workerUrlOf(setup)?.origin === setup.url.origin;
  const handled = hasWorker ? samples.filter(({ verdict }) => verdict === "same") : [];
  const findings = [
    isLong &&
      warning(
        `Browsers may cache the manifest for ${formatDuration(ms)}, so it is stale ${index.live ? "behind the live edge" : "after a deployment"}.`,
        'Serve it with "Cache-Control: no-cache".',
      ),
    ...Object.entries(BYPASSES).map(([which, fix]) => {
      const those = handled.filter((sample) => bypassOf(sample, manifest) === which);
      return warnOf(those, `The Service Worker bypasses files ${which}`, fix);
    }),
  ];
  const how = `may be cached for ${formatDuration(ms)}${isVersioned ? ", at a versioned URL" : ""}`;
  return worstOf(findings, ok(`The manifest ${ms < second ? "must be revalidated on each use" : how}.`));
}

function formatDuration(ms: number): string {
  const units = [["days", 24 * 60 * minute] as const, ["h", 60 * minute] as const, ["min", minute] as const];
  const [unit, unitMs] = units.find(([, one]) => ms >= 2 * one) ?? ["s", second];
  return `${Math.round(ms / unitMs)} ${unit}`;
}
