import { RivuletError } from "../base/errors.ts";
import { sleep } from "../platform/timers.ts";

/** Browsers report what a Content-Security-Policy forbids only after the attempt has failed, but within this time. */
const REPORT_WITHIN_MS = 50;

/**
 * Loads a script that the page's Content-Security-Policy may forbid.
 * @throws RivuletError that names the directive to change when the policy forbids it; otherwise what `load` threw.
 */
export async function loadUnderCsp<T>(url: string, load: () => Promise<T>): Promise<T> {
  let refusal: RivuletError | undefined;
  const onViolation = ({ blockedURI, effectiveDirective, disposition }: SecurityPolicyViolationEvent) => {
    const isTyped = blockedURI.startsWith("trusted-types");
    if (disposition !== "enforce" || !(isTyped || url.startsWith(blockedURI))) return;
    // Most policies have `script-src` rather than `script-src-elem`, which browsers report for `<script>` elements.
    const needed = isTyped
      ? "trusted-types allow rivulet"
      : `${effectiveDirective.replace("-elem", "")} allow it`;
    const message = `The page's Content-Security-Policy forbids ${url}: let ${needed}.`;
    refusal ??= new RivuletError("unsupported-browser", message);
  };
  document.addEventListener("securitypolicyviolation", onViolation);
  try {
    return await load();
  } catch (cause) {
    await sleep(REPORT_WITHIN_MS);
    throw refusal ?? cause;
  } finally {
    document.removeEventListener("securitypolicyviolation", onViolation);
  }
}

/**
 * Whether the Content-Security-Policy that came with the worker's script lets the worker send requests to its own site.
 * Servers that send `default-src 'none'` with every file but pages forbid it. This sends nothing over the network.
 */
export async function mayFetchSite({ href, origin }: Location): Promise<boolean> {
  let isAllowed = true;
  const onViolation = ({ blockedURI, disposition }: SecurityPolicyViolationEvent) => {
    if (disposition === "enforce" && blockedURI.startsWith(origin)) isAllowed = false;
  };
  addEventListener("securitypolicyviolation", onViolation);
  await fetch(href, { cache: "only-if-cached", mode: "same-origin" }).catch(() => sleep(REPORT_WITHIN_MS));
  removeEventListener("securitypolicyviolation", onViolation);
  return isAllowed;
}

/** A browser API, or undefined where reading it throws, as some do in frames without an origin of their own. */
export function ifAllowed<T>(get: () => T): T | undefined {
  try {
    return get();
  } catch {
    return undefined;
  }
}
