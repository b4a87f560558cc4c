import { CspPolicy, type CspRequest } from "../csp-policy.ts";
import { attributeOf, type Element, type HtmlPage } from "./html-page.ts";

/** Stands for the site's unknown origin. */
const SELF = new URL("https://site.invalid");

/** What a page's `<meta>` Content Security Policies allow. Policies in response headers cannot be seen here. */
export class PagePolicy {
  /** The nonce of the page's own scripts, often a placeholder that the server replaces. */
  readonly nonce: string | undefined;
  readonly #policies: readonly CspPolicy[];

  constructor(page: HtmlPage) {
    const own = page
      .all("script")
      .filter((script) => attributeOf(script, "data-rivulet-prepared") === undefined);
    this.nonce = own.map((script) => attributeOf(script, "nonce")).find(Boolean);
    this.#policies = page
      .all("meta")
      .filter(isPolicy)
      .map((meta) => new CspPolicy(attributeOf(meta, "content") ?? "", SELF));
  }

  allowsOwnScripts(): boolean {
    return this.#policies.every((policy) => {
      const directive = policy.blocker({ kind: "script", url: SELF, nonce: this.nonce, isInHtml: true });
      if (directive === undefined) return true;
      // A host may be the site's own.
      const namesHost = policy.values(directive)?.some((source) => !source.startsWith("'"));
      return namesHost && !policy.has(directive, "'strict-dynamic'");
    });
  }

  allows(request: CspRequest): boolean {
    return this.#policies.every((policy) => policy.blocker(request) === undefined);
  }
}

export function isPolicy(meta: Element): boolean {
  return attributeOf(meta, "http-equiv")?.toLowerCase() === "content-security-policy";
}
