import { RivuletError } from "../../base/errors.ts";
import { badOption } from "../../platform/option-rules.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { ShareOptions } from "../browser/api.ts";

/** The options of `share` and `receive` that a site can give to the element. */
export type ShareElementOptions = Partial<Omit<ShareOptions, "password">>;

/**
 * Reads the options when they are needed, so that a page that was opened while the site was down works once it is back.
 * @throws RivuletError `bad-option`, `connection-failed`.
 */
export async function readSettings(element: Element, given: ShareElementOptions): Promise<ShareOptions> {
  // A function, so that each new connection has the latest token.
  const token = (): string => element.getAttribute("token") ?? "";
  const signal = given.signal ?? element.getAttribute("signal") ?? (await loadSignal());
  // A path is relative to the page's host, as it is for `rivulet get`.
  const url = signal && parseUrl(signal, location.href.replace(/^http/, "ws"));
  return { token, ...given, signal: url ? url.href : signal };
}

/** Changes when the site names another signaling server, or another token. */
export function serverOf(element: Element, { signal, token }: ShareElementOptions): string {
  return JSON.stringify([signal ?? element.getAttribute("signal"), token ?? element.getAttribute("token")]);
}

async function loadSignal(): Promise<string> {
  const response = await fetch("share.json", { cache: "no-cache" }).catch((cause: unknown) => {
    throw new RivuletError("connection-failed", "share.json cannot be loaded.", { cause });
  });
  const signal: unknown = (await response.json().catch(() => undefined))?.signal;
  if (typeof signal === "string") return signal;
  throw badOption(
    '<rivulet-share> needs a signaling server. Add signal="wss://signal.example", or serve share.json beside the page.',
  );
}
