import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { DIST } from "../../files/dist.ts";

export interface PageFile {
  readonly body: Uint8Array;
  readonly headers: Readonly<Record<string, string>>;
}

export async function readPageFile(): Promise<PageFile> {
  return pageFileOf(await readFile(new URL("status.html", DIST)));
}

/** A page with a CSP that allows its own script, styles and JSON, and nothing else. */
export function pageFileOf(body: Buffer): PageFile {
  const [, style = "", script = ""] =
    /<style>(.*?)<\/style><script type="module">(.*?)<\/script>/s.exec(body.toString()) ?? [];
  const policy = [
    "default-src 'none'",
    `script-src ${hashSource(script)}`,
    `style-src ${hashSource(style)}`,
    "connect-src 'self'",
    // The icon.
    "img-src data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ];
  const headers = {
    "content-type": "text/html; charset=utf-8",
    "content-security-policy": policy.join("; "),
    "cross-origin-opener-policy": "same-origin",
    "referrer-policy": "no-referrer",
    "x-robots-tag": "noindex",
    // A CDN that rewrites the script would break its hash.
    "cache-control": "no-store, no-transform",
  };
  return { body, headers };
}

function hashSource(text: string): string {
  return `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
}
