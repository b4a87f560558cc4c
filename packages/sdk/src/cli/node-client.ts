import { readFileSync, statSync, watchFile } from "node:fs";
import { RivuletError } from "../base/errors.ts";
import { savedText } from "../base/saved-text.ts";
import { second } from "../base/time.ts";
import { badOption, LEAST_UPLOAD_BYTES_PER_SECOND } from "../platform/option-rules.ts";
import type { Token } from "../platform/tracker/connection.ts";
import type { Values } from "./command.ts";

/** The options of all commands that connect to peers. */
export const SWARM_ARGUMENTS = {
  "signal URL": "the signaling server, ws: or wss:; also RIVULET_SIGNAL",
  "token TEXT": "the server's access token; also RIVULET_TOKEN",
  "token-file FILE": "a token file, read again for each connection; also RIVULET_TOKEN_FILE",
  "ice URL...":
    "a STUN or TURN server, such as stun:stun.example or turn:USER:PASSWORD@turn.example; repeatable",
  relay: "use TURN only, which hides this machine's IP address from peers",
  "upload-rate N": "upload at most N bytes per second",
};

/** These options, without the signaling server, which each command finds in its own way. */
export interface SwarmOptions {
  readonly token: Token;
  /** The file that `token` reads. */
  readonly tokenFile?: string;
  readonly iceServers: readonly RTCIceServer[];
  readonly iceTransportPolicy: "all" | "relay";
  readonly uploadBytesPerSecond: number;
}

/** @throws RivuletError `bad-option`. */
export function swarmOptions(given: Values<typeof SWARM_ARGUMENTS>): SwarmOptions {
  return {
    ...chooseToken(given.token, given["token-file"]),
    iceServers: (given.ice ?? []).map(parseIceServer),
    iceTransportPolicy: given.relay ? "relay" : "all",
    uploadBytesPerSecond: parseRate(given["upload-rate"]),
  };
}

/** Flags take precedence over the environment. */
function chooseToken(text?: string, file?: string): Pick<SwarmOptions, "token" | "tokenFile"> {
  if (text !== undefined && file !== undefined)
    throw badOption("--token and --token-file are mutually exclusive. Use only one of them.");
  if (text !== undefined) return { token: text };
  const path = file ?? process.env.RIVULET_TOKEN_FILE;
  if (!path) return { token: process.env.RIVULET_TOKEN ?? "" };
  // A wrong path ends the command at its start; later failures are retried.
  const token = readToken(path);
  // A pipe can be read only once.
  if (!statSync(path).isFile()) return { token };
  return { token: () => readToken(path), tokenFile: path };
}

/** Calls back when the token file changes, until the process ends. Polling follows a renamed file and a swapped symlink. */
export function watchToken({ tokenFile }: SwarmOptions, onChange: () => void): void {
  if (tokenFile !== undefined) watchFile(tokenFile, { interval: second, persistent: false }, onChange);
}

function readToken(path: string): string {
  let token: string;
  try {
    token = savedText(readFileSync(path)).trim();
  } catch (cause) {
    throw new RivuletError("bad-option", `The token file ${path} cannot be read.`, { cause });
  }
  if (/^\S+$/.test(token)) return token;
  throw badOption(`The token file ${path} must contain one token and nothing else.`);
}

/** Reads `turn:user:password@host:port?transport=udp`, the form that command-line TURN clients use. */
function parseIceServer(text: string): RTCIceServer {
  const parts = /^(stuns?|turns?):(?:([^:@]+):(.+)@)?([^@\s]+)$/i.exec(text);
  if (!parts)
    throw badOption(
      `--ice must be a URL such as stun:stun.example or turn:USER:PASSWORD@turn.example, not "${text.replace(/:.*@/s, ":(secret)@")}".`,
    );
  const [, scheme, username, credential, host] = parts;
  const urls = `${scheme}:${host}`;
  return username === undefined || credential === undefined ? { urls } : { urls, username, credential };
}

function parseRate(text: string | undefined): number {
  if (text === undefined) return Number.POSITIVE_INFINITY;
  const rate = /^\d{1,12}$/.test(text) ? Number(text) : 0;
  if (rate >= LEAST_UPLOAD_BYTES_PER_SECOND) return rate;
  throw badOption(
    `--upload-rate must be an integer of at least ${LEAST_UPLOAD_BYTES_PER_SECOND} (bytes per second), not "${text}".`,
  );
}

/**
 * Checks the URL of a signaling server.
 * @param from names its origin in the error message
 * @throws RivuletError `bad-option`.
 */
export function parseSignal(text: string, from: string): string {
  const url = URL.parse(text);
  if (url && /^wss?:$/.test(url.protocol)) return url.href;
  throw badOption(`${from} must be a ws: or wss: URL, not "${text}".`);
}

/** The signaling server of `--signal`, or else of the environment. */
export function signalOption(given: string | undefined): string | undefined {
  const text = given ?? process.env.RIVULET_SIGNAL;
  return text ? parseSignal(text, given === undefined ? "RIVULET_SIGNAL" : "--signal") : undefined;
}
