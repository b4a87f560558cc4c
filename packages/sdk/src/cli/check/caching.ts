import { variesByVisitor } from "../../base/http.ts";
import { minute, second } from "../../base/time.ts";
import { type Finding, ok, warning, worstOf } from "./checklist.ts";
import { isPage, type Sample } from "./file-sample.ts";
import { pathsOf } from "./files.ts";
import type { SiteManifest } from "./manifest-reader.ts";
import { workerUrlOf } from "./service-worker.ts";
import type { Setup } from "./tag.ts";

/** GitHub Pages sends this with every file, and cannot be configured. */
const MAX_LIFETIME_MS = 10 * minute;
const MAX_LIVE_LIFETIME_MS = 2 * second;

/** A hash or a version in the path, or any query. */
const VERSIONED = /\?.|[/._@-](v?\d+\.\d+|v\d+|(?=[a-z]*\d)[a-z\d]{8,})[/._-]/i;

/** How long a browser may use a response without revalidation, ms (RFC 9111, 4.2.1 and 4.2.2). */
export function lifetimeMs(headers: Headers, now: number): number {
  const control = headers.get("cache-control") ?? "";
  if (/\bno-(cache|store)\b(?!=)/i.test(control)) return 0;
  const seconds = (name: string) =>
    Number(new RegExp(`\\b${name}="?(\\d+)`, "i").exec(control)?.[1]) * second;
  const date = Date.parse(headers.get("date") ?? "") || now;
  // `Date.parse` would read a number such as "3600" as a year.
  const since = (name: string) => Date.parse(headers.get(name)?.replace(/^[\d-]*$/, "") ?? "") - date || 0;
  const own = seconds("max-age");
  if (!Number.isNaN(own)) return own;
  return Math.max(0, headers.has("expires") ? since("expires") : -since("last-modified") / 10);
}

export function checkCaching(
  setup: Setup,
  { response, index }: SiteManifest,
  samples: readonly Sample[],
): Finding {
  const ms = lifetimeMs(response.headers, Date.now());
  const isVersioned = !index.live && VERSIONED.test(setup.options.manifest.replace(/^\w+:\/\/[^/]*/, ""));
  const isLong = ms > (index.live ? MAX_LIVE_LIFETIME_MS : MAX_LIFETIME_MS) && !isVersioned;
  const personal = samples.filter(({ file, verdict, response: { headers } }) => {
    const isVaried = variesByVisitor(headers.get("vary"));
    const isPersonal = isVaried || /\bprivate\b/i.test(headers.get("cache-control") ?? "");
    return isPersonal && verdict === "same" && !isPage(file) && file.url.origin === setup.url.origin;
  });
  const findings = [
    isLong &&
      warning(
        `Browsers may cache the manifest for ${formatDuration(ms)}, so it is stale ${index.live ? "behind the live edge" : "after a deployment"}.`,
        'Serve it with "Cache-Control: no-cache".',
      ),
    personal.length > 0 &&
      workerUrlOf(setup) &&
      warning(
        `The Service Worker bypasses files with Cache-Control: private, or a Vary such as Cookie or Accept: ${pathsOf(personal)}.`,
        "Remove those headers from public files.",
      ),
  ];
  const how = ms < second ? "revalidated on each use" : `cached for ${formatDuration(ms)}`;
  return worstOf(
    findings,
    ok(`The manifest is ${how}${isVersioned && ms >= second ? ", at a versioned URL" : ""}.`),
  );
}

function formatDuration(ms: number): string {
  const units = [["days", 24 * 60 * minute] as const, ["h", 60 * minute] as const, ["min", minute] as const];
  const [unit, unitMs] = units.find(([, one]) => ms >= 2 * one) ?? ["s", second];
  return `${Math.round(ms / unitMs)} ${unit}`;
}
