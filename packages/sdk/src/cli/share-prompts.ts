import { openSync } from "node:fs";
import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { ReadStream } from "node:tty";
import { attempt } from "../base/attempt.ts";
import { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import { getText, openProxies, proxyFor } from "../platform/node/proxy.ts";
import { failureReason } from "../platform/node/signaling-sockets.ts";
import { badOption } from "../platform/option-rules.ts";
import { parseUrl } from "../platform/urls.ts";
import type { Terminal } from "./command.ts";
import { signalOption } from "./node-client.ts";
import { EXIT_CODES } from "./signals.ts";

interface PasswordOptions {
  readonly given: string | undefined;
  readonly ask: boolean;
  /** Standard input is what the command sends. */
  readonly isStdinData?: boolean;
}

/**
 * The password from the command line or the environment. Otherwise, if `ask` is true, prompts for it without echo.
 * @throws RivuletError `password-needed` when there is no terminal to prompt on.
 */
export async function passwordFor(
  { given, ask, isStdinData = false }: PasswordOptions,
  { stderr }: Terminal,
): Promise<string | undefined> {
  const known = given ?? (process.env.RIVULET_PASSWORD || undefined);
  if (known !== undefined || !ask) return known;
  // A script that redirects both streams must fail, not wait at a prompt that nobody sees.
  const input = process.stdin.isTTY ? process.stdin : (stderr.isTTY || isStdinData) && openKeyboard();
  if (!input)
    throw new RivuletError(
      "password-needed",
      "This link needs a password, and there is no terminal to prompt on: pass --password TEXT, or set RIVULET_PASSWORD.",
    );
  // `readline` would show what is typed.
  const output = new Writable({ write: (_chunk, _encoding, done) => done() });
  const reader = createInterface({ input, output, terminal: true });
  // Only now is the echo off.
  stderr.write("Password: ");
  // While `readline` reads from the terminal, Ctrl-C is a character and does not end the program by itself.
  reader.once("SIGINT", () => {
    reader.close();
    stderr.write("\n");
    process.exit(EXIT_CODES.SIGINT);
  });
  try {
    return await new Promise<string>((resolve, reject) => {
      reader.once("line", resolve);
      reader.once("close", () => reject(new RivuletError("password-needed", "No password was entered.")));
    });
  } finally {
    reader.close();
    if (input !== process.stdin) input.destroy();
    stderr.write("\n");
  }
}

/** The controlling terminal; undefined without one. Windows turns the echo off only with write access. */
function openKeyboard(): ReadStream | undefined {
  const path = process.platform === "win32" ? "\\\\.\\CONIN$" : "/dev/tty";
  return attempt(() => new ReadStream(openSync(path, "r+")));
}

/**
 * The signaling server from the command line or the environment. Otherwise the page of the link names it, in the `share.json`
 * beside it.
 * @throws RivuletError `bad-option` when there is no page either, `connection-failed` when the page names no server.
 */
export async function findSignal(given: string | undefined, page: string | undefined): Promise<string> {
  const known = signalOption(given);
  if (known) return known;
  if (page === undefined)
    throw badOption(
      "Missing signaling server. Pass --signal URL, set RIVULET_SIGNAL, or use a full URL whose page has a share.json.",
    );
  return loadSignal(page);
}

const TIMEOUT_MS = 5 * second;
const MAX_BYTES = 64 * 1024;

async function loadSignal(page: string): Promise<string> {
  const url = parseUrl("share.json", page);
  if (!url || !/^https?:$/.test(url.protocol))
    throw badOption(`The link's page must be an http: or https: URL, not "${page}".`);
  const failure = (why: string, cause?: unknown) =>
    new RivuletError(
      "connection-failed",
      `Cannot find the signaling server of ${page}: ${url} ${why}. Pass --signal URL.`,
      { cause },
    );
  const connect = await openProxies();
  const { status, text } = await getText(url, { connect, maxBytes: MAX_BYTES, timeoutMs: TIMEOUT_MS }).catch(
    (cause: unknown) => {
      if (cause instanceof RivuletError) throw cause;
      throw failure(`cannot be reached (${failureReason(cause, proxyFor(url))})`, cause);
    },
  );
  if (status !== 200) throw failure(`returned HTTP ${status}`);
  if (text.length > MAX_BYTES) throw failure("is too large");
  const signal: unknown = attempt(() => JSON.parse(text).signal);
  // The URL may be relative, if the page's own host is the signaling server.
  const server = typeof signal === "string" && signal && parseUrl(signal, url.href.replace(/^http/, "ws"));
  if (server && /^wss?:$/.test(server.protocol)) return server.href;
  throw failure("has no valid `signal` URL");
}
