import { randomBytes } from "node:crypto";
import { WebSocket } from "ws";
import { startTimer } from "#sdk/platform/tracker/connection.ts";
import type { CodePlatform } from "#sdk/share/code/code-connection.ts";
import { offerLink, type ShareCode } from "#sdk/share/code/offer.ts";
import { redeemLink } from "#sdk/share/code/redeem.ts";
import { writeShareToken } from "#sdk/share/format/link.ts";

export const TOKEN = writeShareToken({
  secret: new Uint8Array(16).fill(7),
  keyPrint: new Uint8Array(16).fill(9),
  needsPassword: false,
});
export const LINK = `https://share.example/files#${TOKEN}`;

export const PLATFORM: CodePlatform = { WebSocket, startTimer, epochNow: Date.now, randomBytes };

interface Client extends Partial<CodePlatform> {
  readonly url: string;
  readonly token?: string;
}

export function offer({ url, token = "", ...replaced }: Client, link: string = LINK): Promise<ShareCode> {
  return offerLink(link, { signal: url, token }, { ...PLATFORM, ...replaced });
}

export function redeem({ url, token = "", ...replaced }: Client, code: string): Promise<string> {
  return redeemLink(code, { signal: url, token }, { ...PLATFORM, ...replaced });
}

/** The same number, with another last word. */
export function misheard(code: string): string {
  return code.replace(/[a-z]+$/, (word) => (word === "tiger" ? "zebra" : "tiger"));
}
