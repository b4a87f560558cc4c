import { allowsUrl } from "../../../admission/permissions.ts";
import type { TokenVerifier } from "../../../admission/tokens.ts";
import { mayLeaveFolder } from "../../../admission/url-prefixes.ts";
import type { Caller } from "../common/caller.ts";
import { type Failure, failed } from "../common/failure.ts";
import { quoted } from "../common/quoting.ts";

const MISSING =
  "This service requires a token. Set `token` and `authHeaders` in the page, or send Authorization: Bearer TOKEN.";

/**
 * Which URLs the token in an Authorization header allows. This keeps hashes from viewers whose token does not allow the
 * title, so it is called before anything is fetched or looked up.
 */
export async function allowedByToken(
  authorization: string | undefined,
  { tokens, canonical }: { readonly tokens?: TokenVerifier; readonly canonical: (url: string) => string },
): Promise<Pick<Caller, "allows" | "expiresAt"> | Failure> {
  const [, token] = /^Bearer +(\S+)$/i.exec(authorization ?? "") ?? [];
  if (!token || !tokens) return failed("token-missing", MISSING);
  const verified = await tokens.verify(token);
  if ("refusal" in verified) return failed(verified.refusal.code, verified.refusal.message);
  const allows = (text: string) => {
    if (!URL.canParse(text)) return false;
    const { href, pathname } = new URL(text);
    // The origin gets the whole path, including the parts that the canonical URL omits.
    return !mayLeaveFolder(pathname) && allowsUrl(verified.permissions, canonical(href));
  };
  return { allows, expiresAt: verified.permissions.expiresAtMs };
}

export function notInToken(url: string): Failure {
  return failed("content-not-allowed", `The token's "streams" claim does not allow ${quoted(url)}.`);
}
