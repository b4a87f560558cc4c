import { parseUrl } from "../../platform/urls.ts";
import { CspPolicy } from "../csp-policy.ts";
import { attributeOf, locationOf } from "../prepare/html-page.ts";
import { type Finding, failed, ok, warning, worstOf } from "./checklist.ts";
import { CDN_FILES } from "./file-sample.ts";
import type { HttpResponse } from "./http-client.ts";
import type { Need } from "./need.ts";
import type { Scripts } from "./scripts.ts";
import { workerUrlOf } from "./service-worker.ts";
import type { Setup } from "./setup.ts";
import { markedElements } from "./tag.ts";

/** Something that a policy blocks. */
interface Violation {
  readonly what: string;
  readonly fix: string;
  readonly isOptional?: boolean | undefined;
}

/** Call it after all requests of the other checks. */
export function checkCsp(
  setup: Setup,
  scripts: Scripts | undefined,
  worker: HttpResponse | undefined,
): Finding {
  const needs = [...scriptNeeds(setup, scripts), ...connectionNeeds(setup), ...elementNeeds(setup)];
  const findings = [...setup.policies].flatMap(([policy, meta]) => {
    const applies = ({ element }: Need) =>
      !meta || !element || locationOf(meta).startOffset < locationOf(element).startOffset;
    const violations = [
      ...needs.filter(applies).flatMap((need) => violationOf(policy, need, setup.url)),
      ...otherViolations(policy, needs),
    ];
    return describe(policy, meta ? "The CSP in <meta>" : "The CSP", violations);
  });
  if (worker) {
    const own: Need[] = [{ kind: "connect", url: worker.url, what: "its requests" }];
    // It confirms files by the origin's current manifest.
    for (const need of needs) if (need.what === "the manifest") own.push({ ...need, isOptional: true });
    own.push(...needs.filter(({ what }) => what === CDN_FILES));
    for (const policy of CspPolicy.ofHeaders(worker.headers, worker.url)) {
      const violations = own.flatMap((need) => violationOf(policy, need, worker.url));
      findings.push(...describe(policy, `The CSP of ${worker.url.pathname}`, violations));
    }
  }
  const { size } = setup.policies;
  const policies = size === 1 ? "The policy allows" : `All ${size} policies allow`;
  return worstOf(
    findings,
    ok(size === 0 ? "The page has no CSP." : `${policies} the requests that were checked.`),
  );
}

function describe(policy: CspPolicy, name: string, violations: readonly Violation[]): Finding[] {
  if (violations.length === 0) return [];
  const list = (texts: readonly string[]) => new Intl.ListFormat("en-GB").format(new Set(texts));
  const blocked = list(violations.map(({ what }) => what));
  const fix = `${list(violations.map((one) => one.fix)).replace(/^./, (first) => first.toUpperCase())}.`;
  if (policy.isReportOnly)
    return [warning(`${name} is report-only. Enforced, it would block ${blocked}.`, fix)];
  const isHarmless = violations.every(({ isOptional }) => isOptional);
  return [(isHarmless ? warning : failed)(`${name} blocks ${blocked}.`, fix)];
}

function violationOf(policy: CspPolicy, need: Need, self: URL): Violation[] {
  const directive = policy.blocker(need);
  if (directive === undefined) return [];
  const { url, what, isOptional, kind } = need;
  const needsNonce =
    need.isInHtml &&
    (policy.has(directive, "'strict-dynamic'") ||
      policy.values(directive)?.some((source) => source.startsWith("'nonce-")));
  if (needsNonce) return [{ what, isOptional, fix: "give the tag the nonce of the response" }];
  const source = url.protocol === "blob:" ? "blob:" : url.origin === self.origin ? "'self'" : url.origin;
  // A wider `script-src` would allow more than a worker.
  const fix =
    kind === "worker" && directive !== "worker-src"
      ? `add worker-src ${source}`
      : `add ${source} to ${directive}`;
  return [{ what, isOptional, fix }];
}

function otherViolations(policy: CspPolicy, needs: readonly Need[]): Violation[] {
  const violations: Violation[] = [];
  const workers = needs.filter(({ kind }) => kind === "worker");
  const names = policy.values("trusted-types");
  const isRefused = names && !names.includes("rivulet") && !names.includes("*");
  if (workers.length > 0 && isRefused && policy.has("require-trusted-types-for", "'script'"))
    violations.push({
      what: "Rivulet's Trusted Types policy",
      fix: "add rivulet to trusted-types",
      // The page's default policy may accept the URLs.
      isOptional: names.includes("default") || workers.every(({ isOptional }) => isOptional),
    });
  if (policy.has("webrtc", "'block'")) violations.push({ what: "WebRTC", fix: "remove webrtc 'block'" });
  return violations;
}

function scriptNeeds(setup: Setup, scripts: Scripts | undefined): Need[] {
  const { tag, options, base, visitor } = setup;
  const needs: Need[] = [...(scripts?.loaded ?? [])];
  const urlOf = (text: string | undefined) => {
    const url = text ? parseUrl(text, base) : undefined;
    return url && visitor.upgraded(url);
  };
  const [nonce, integrity, src] = ["nonce", "integrity", "src"].map((name) => tag && attributeOf(tag, name));
  const url = urlOf(src);
  if (tag && url)
    needs.push({ kind: "script", what: "rivulet.js", url, nonce, integrity, isInHtml: true, element: tag });
  const engine = urlOf(scripts?.workerUrl?.href);
  // Without the nonce the engine is blocked like the tag, and the same fix allows both.
  const isTagBlocked = needs.some((need) =>
    [...setup.policies.keys()].some((policy) => policy.blocker(need)),
  );
  if (engine && !(isTagBlocked && engine.origin === url?.origin))
    needs.push({ kind: "script", what: "the engine's scripts", url: engine, nonce });

  const worker = workerUrlOf(setup);
  if (worker) needs.push({ kind: "worker", what: "the Service Worker", url: worker });
  const runsInWorker = engine?.origin === setup.url.origin && !nonce && !integrity;
  const { engineWorker = runsInWorker && engine?.href } = options;
  const engineWorkerUrl = urlOf(engineWorker || undefined);
  if (engineWorkerUrl)
    needs.push({ kind: "worker", what: "the engine worker", url: engineWorkerUrl, isOptional: true });
  return needs;
}

function connectionNeeds({ options, site, base, visitor }: Setup): Need[] {
  const beacon = site.beacon === undefined ? undefined : parseUrl(site.beacon, base);
  const needs = [...visitor.fetched]
    .sort()
    .map(([url, what]): Need => ({ kind: "connect", what, url: new URL(url) }));
  if (options.signal)
    needs.unshift({ kind: "connect", what: "the WebSocket", url: visitor.upgraded(new URL(options.signal)) });
  if (beacon)
    needs.push({ kind: "connect", what: "the beacon", url: visitor.upgraded(beacon), isOptional: true });
  return needs;
}

function elementNeeds(setup: Setup): Need[] {
  const { html, url } = setup;
  const needs: Need[] = [];
  const marked = new Set(markedElements(setup).map(({ tagName }) => tagName));
  const blob = { url: new URL(`blob:${url.origin}/`), isOptional: true };
  if (marked.has("img")) needs.push({ kind: "img", what: "marked images from peers", ...blob });
  if (marked.has("video") || marked.has("audio"))
    needs.push({ kind: "media", what: "marked media from peers", ...blob });
  const hasDownloads =
    marked.has("a") || html.all("a").some((link) => attributeOf(link, "download") !== undefined);
  if (hasDownloads && workerUrlOf(setup))
    needs.push({ kind: "frame", what: "downloads from peers", url, isOptional: true });
  return needs;
}
