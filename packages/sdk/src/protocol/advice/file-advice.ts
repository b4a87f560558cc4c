import type { Advice } from "./causes.ts";
import { noCors } from "./server-advice.ts";

/** Why a listed file has stayed with the origin, as its response shows. */
export type Bypass = "unreadable" | "redirected" | "cookies" | "differs";

export function fileRedirected(url = "A large file"): Advice {
  return {
    cause: "file-redirected",
    why: `${url} redirects, so it is not shared.`,
    fix: "Request it by its final URL. If that is on another host, pass the host to `rivulet prepare --cdn`.",
  };
}

export function fileDiffers(url = "A large file"): Advice {
  return {
    cause: "file-differs",
    why: `${url} differs from the manifest, or is newer, so it is not shared.`,
    fix: "Upload the files of this build before its manifest, send Last-Modified with both, and purge your CDN.",
  };
}

export function loginRequired(url = "A file"): Advice {
  return {
    cause: "login-required",
    why: `${url} did not load without credentials, so it is not uploaded.`,
    fix: 'If the whole site is behind one login, set data-share-behind-login="on" (shareBehindLogin).',
  };
}

/** `page`: its origin. */
export function adviceOfBypass(bypass: Bypass, url: string, page: string): Advice {
  if (bypass === "redirected") return fileRedirected(url);
  if (bypass === "differs") return fileDiffers(url);
  if (bypass === "cookies")
    return {
      cause: "personal-request",
      why: `${url} is private, needs cookies or is requested with them, so it is not shared.`,
      fix: 'If the file is public, serve it without a login and "Cache-Control: private", and request it without credentials.',
    };
  // Browsers hide why a request has failed.
  const { cause, why, fix } = noCors(url.split("/", 3).join("/"), page, url);
  return {
    cause,
    why,
    fix: `${fix} If it does, check for a redirect, a login, or a CSP whose connect-src lacks that host.`,
  };
}
