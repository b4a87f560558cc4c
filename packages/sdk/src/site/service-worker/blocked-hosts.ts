import { sleep } from "../../platform/timers.ts";
import { REPORT_WITHIN_MS } from "../csp.ts";
import { backToBrowser } from "./network.ts";

/**
 * The other origins that the Service Worker's CSP keeps it from. A page may load scripts or video from a host that
 * `connect-src` forbids, and only a request shows that.
 */
export class BlockedHosts {
  readonly #origins = new Set<string>();

  constructor(scope: Pick<EventTarget, "addEventListener">) {
    scope.addEventListener("securitypolicyviolation", (event) => {
      const { blockedURI, disposition } = event as SecurityPolicyViolationEvent;
      if (disposition === "enforce" && /^https?:/.test(blockedURI))
        this.#origins.add(new URL(blockedURI).origin);
    });
  }

  has(url: string): boolean {
    return this.#origins.has(new URL(url).origin);
  }

  /** The same response. If the CSP has blocked it, a redirect makes the browser send the request itself. */
  async orRedirect(url: string, responding: Promise<Response>): Promise<Response> {
    try {
      return await responding;
    } catch (error) {
      if (!this.has(url)) await sleep(REPORT_WITHIN_MS);
      if (this.has(url)) return backToBrowser(url);
      throw error;
    }
  }
}
