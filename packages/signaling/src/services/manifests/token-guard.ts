import { allowsUrl } from "../../admission/permissions.ts";
import type { TokenVerifier } from "../../admission/tokens.ts";
import { mayLeaveFolder } from "../../admission/url-prefixes.ts";
import { quoted } from "./allowed-origins.ts";
import { type Failure, failed } from "./failure.ts";
import { canonicalizer, type NamingOptions } from "./naming.ts";

const MISSING =
  "This service requires a token. Set `token` and `authHeaders` in the page, or send Authorization: Bearer TOKEN.";

/** Keeps hashes from viewers whose token does not allow the title. It decides before anything is fetched or looked up. */
export class TokenGuard {
  readonly #tokens: TokenVerifier | undefined;
  readonly #canonical: (url: string) => string;

  constructor(tokens: TokenVerifier | undefined, options: NamingOptions) {
    this.#tokens = tokens;
    this.#canonical = canonicalizer(options);
  }

  /** Returns which URLs the token in an Authorization header allows. */
  async allowed(authorization: string | undefined): Promise<((url: string) => boolean) | Failure> {
    const [, token] = /^Bearer +(\S+)$/i.exec(authorization ?? "") ?? [];
    if (!token || !this.#tokens) return failed("token-missing", MISSING);
    const verified = await this.#tokens.verify(token);
    if ("refusal" in verified) return failed(verified.refusal.code, verified.refusal.message);
    return (text) => {
      if (!URL.canParse(text)) return false;
      const { href, pathname } = new URL(text);
      // The origin gets the whole path, including the parts that the canonical URL omits.
      return !mayLeaveFolder(pathname) && allowsUrl(verified.permissions, this.#canonical(href));
    };
  }
}

export function notInToken(url: string): Failure {
  return failed("content-not-allowed", `The token's "streams" claim does not allow ${quoted(url)}.`);
}
