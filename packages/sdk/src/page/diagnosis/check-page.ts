import { RivuletError } from "../../base/errors.ts";
import { checkOptions } from "../../client/option-checks.ts";
import type { GivenOptions } from "../../client/options.ts";
import { webCryptoSha256 } from "../../platform/crypto.ts";
import { checkWebRtc } from "../../platform/webrtc/support.ts";

/**
 * Checks a page whose options or browser are in doubt.
 * @throws RivuletError the one with which an engine's start would fail.
 */
export function checkPage(options: GivenOptions, pageUrl: string): void {
  // A server that renders the page has no URL. The browser checks the same options against the real one.
  checkOptions(options, pageUrl || "http://localhost/");
  if (!pageUrl)
    throw new RivuletError(
      "unsupported-browser",
      "Rivulet runs only in browsers. On a server, its `fetch` forwards to the global one.",
    );
  webCryptoSha256();
  checkWebRtc();
}
