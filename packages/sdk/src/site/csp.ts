import { RivuletError } from "../base/errors.ts";
import { sleep } from "../platform/timers.ts";

/** Browsers report a Content Security Policy (CSP) violation only after the attempt has failed, but within this time. */
export const REPORT_WITHIN_MS = 50;

/**
 * Loads a script that the page's CSP may block.
 * @throws RivuletError that names the directive to change when the CSP blocks it; otherwise what `load` threw.
 */
export async function loadUnderCsp<T>(url: string, load: () => Promise<T>): Promise<T> {
  let violation: RivuletError | undefined;
  const onViolation = ({ blockedURI, effectiveDirective, disposition }: SecurityPolicyViolationEvent) => {
    const isTrustedTypes = blockedURI.startsWith("trusted-types");
    if (disposition !== "enforce" || !(isTrustedTypes || url.startsWith(blockedURI))) return;
    // Most policies have `script-src` rather than `script-src-elem`, which browsers report for `<script>` elements.
    const fix = isTrustedTypes
      ? "add rivulet to trusted-types"
      : `allow it in ${effectiveDirective.replace("-elem", "")}`;
    const message = `The page's Content-Security-Policy (CSP) blocks ${url}: ${fix}.`;
    violation ??= new RivuletError("unsupported-browser", message);
  };
  document.addEventListener("securitypolicyviolation", onViolation);
  try {
    return await load();
  } catch (cause) {
    await sleep(REPORT_WITHIN_MS);
    throw violation ?? cause;
  } finally {
    document.removeEventListener("securitypolicyviolation", onViolation);
  }
}

/**
 * Whether the CSP header of the Service Worker's script allows same-origin requests. Servers that send `default-src 'none'`
 * with everything except pages block them. This sends nothing over the network.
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
