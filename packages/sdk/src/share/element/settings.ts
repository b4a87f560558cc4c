import { RivuletError } from "../../base/errors.ts";
import { badOption } from "../../platform/option-rules.ts";
import { parseUrl } from "../../platform/urls.ts";
import type { ShareOptions } from "../browser/api.ts";
import type { ShareElement } from "./api.ts";

/**
 * Reads the options when they are needed, so that a page that was opened while the site was down works once it is back.
 * @throws RivuletError `bad-option`, `connection-failed`.
 */
export async function readSettings(element: ShareElement): Promise<ShareOptions> {
  const { page: _, ...given } = element.options ?? {};
  // A function, so that each new connection has the latest token.
  const token = (): string | Promise<string> => {
    const latest = tokenOf(element);
    return typeof latest === "function" ? latest() : latest;
  };
  const signal = given.signal ?? element.getAttribute("signal") ?? (await loadSignal());
  // A path is relative to the page's host, as it is for `rivulet get`.
  const url = signal && parseUrl(signal, location.href.replace(/^http/, "ws"));
  return { ...given, token, signal: url ? url.href : signal };
}

/** Changes when the site names another signaling server, or another token. */
export function serverOf(element: ShareElement): string {
  // All functions count as one: a framework passes a new one at each render.
  return JSON.stringify([element.options?.signal ?? element.getAttribute("signal"), tokenOf(element)]);
}

function tokenOf(element: ShareElement): NonNullable<ShareOptions["token"]> {
  return element.options?.token ?? element.getAttribute("token") ?? "";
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
