import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { RivuletError } from "../base/errors.ts";
import { minute, second } from "../base/time.ts";
import { openProxies } from "../platform/node/proxy.ts";
import { SignalingSockets } from "../platform/node/signaling-sockets.ts";
import { startTimer } from "../platform/tracker/connection.ts";
import type { CodePlatform, CodeServer } from "../share/code/code-connection.ts";
import { offerLink, type ShareCode } from "../share/code/offer.ts";
import { redeemLink } from "../share/code/redeem.ts";
import { type Output, problemEvent } from "./output.ts";
import { printedCommand } from "./printed-command.ts";
import { isBackgroundJob } from "./standard-streams.ts";

export function linkOfCode(code: string, server: CodeServer): Promise<string> {
  return withCodePlatform(server, (platform) => redeemLink(code, server, platform));
}

export function openCode(link: string, server: CodeServer): Promise<ShareCode> {
  return withCodePlatform(server, (platform) => offerLink(link, server, platform));
}

interface ShowCodesOptions {
  readonly page: string | undefined;
  readonly signal: string;
  readonly output: Output;
  /** Undefined without a keyboard. Only a person may renew a code: each new one gives an attacker another guess. */
  readonly renew: (() => Promise<ShareCode>) | undefined;
}

/**
 * Prints a code and what becomes of it. After a failed one, Enter makes another.
 * @returns a function that ends this, and the open code
 */
export function showCodes(first: ShareCode, { page, signal, output, renew }: ShowCodesOptions): () => void {
  const ended = new AbortController();
  let current = first;
  const show = async (opening: ShareCode | Promise<ShareCode>): Promise<void> => {
    current = await opening;
    if (ended.signal.aborted) return current.cancel();
    const { code, expiresAt } = current;
    output.result({ type: "code", code, expiresAt }, [`Code: ${code}`]);
    output.print(
      `It works once, within ${duration(expiresAt - Date.now())}. The receiver ${page ? `types it at ${page} or ` : ""}runs:`,
    );
    output.print(`  ${printedCommand("get", code, { signal })}`);
    await current.done;
    output.report({ type: "code-accepted", code }, "The code was accepted.");
  };
  const showUntilAccepted = async (): Promise<void> => {
    for (let next = (): ShareCode | Promise<ShareCode> => first; ; next = renew) {
      try {
        return await show(next());
      } catch (error) {
        if (ended.signal.aborted) return;
        if (!(error instanceof RivuletError)) throw error;
        output.report(problemEvent(error), error.message);
      }
      if (!renew || (await isBackgroundJob()))
        return output.print("The link still works. For a new code, run the command again.");
      output.print("The link still works. Press Enter for a new code.");
      const pressed = await once(process.stdin.resume(), "data", { signal: ended.signal }).catch(() => false);
      process.stdin.pause();
      if (!pressed) return;
    }
  };
  void showUntilAccepted();
  return () => {
    ended.abort();
    current.cancel();
  };
}

function duration(ms: number): string {
  return ms < 2 * minute ? `${Math.round(ms / second)} seconds` : `${Math.round(ms / minute)} minutes`;
}

/** Unlike a browser, Node can say why the server was not reached. */
async function withCodePlatform<T>(
  { signal }: CodeServer,
  work: (platform: CodePlatform) => Promise<T>,
): Promise<T> {
  const [{ WebSocket }, connect] = await Promise.all([import("ws"), openProxies()]);
  const sockets = new SignalingSockets({ WebSocket, connect });
  try {
    return await work({ WebSocket: sockets.open, startTimer, epochNow: Date.now, randomBytes });
  } catch (cause) {
    if (!(cause instanceof RivuletError && cause.code === "connection-failed" && sockets.failure))
      throw cause;
    const message = `The signaling server ${signal} cannot be reached: ${sockets.failure}.`;
    throw new RivuletError("connection-failed", message, { cause });
  }
}
