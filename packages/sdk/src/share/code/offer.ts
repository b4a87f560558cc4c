import { RivuletError } from "../../base/errors.ts";
import { deferred } from "../../platform/timers.ts";
import {
  CodeConnection,
  type CodePlatform,
  type CodeServer,
  codeTarget,
  dataOf,
  interrupted,
} from "./code-connection.ts";
import { randomWords, writeCode } from "./code-text.ts";
import { giveLink, padLink } from "./exchange.ts";

/** A one-time code for a share's link. */
export interface ShareCode {
  /** A number and two words, such as `412-amber-tiger`. */
  readonly code: string;
  /** Milliseconds since the epoch. */
  readonly expiresAt: number;
  /**
   * Resolves when a receiver has proved that it knows the code, and the link was sent to it. Rejects when the code ends
   * otherwise: `code-wrong`, `code-expired`, `code-interrupted`, `aborted`, or a refusal of the server.
   */
  readonly done: Promise<void>;
  /** Ends the code; `done` rejects with `aborted`. Stopping the share does not end it. */
  cancel(): void;
}

/** Ten minutes, whatever the server says. */
const MAX_LIFETIME_MS = 600_000;
const RECONNECT_MS = 2000;

/** @throws RivuletError `bad-link`, `codes-unavailable`, `code-rate-limited`, `connection-failed`, `signaling-refused`. */
export async function offerLink(
  link: string,
  server: CodeServer,
  platform: CodePlatform,
): Promise<ShareCode> {
  const padded = padLink(link);
  const target = await codeTarget(server, platform);
  let connection = new CodeConnection(target, platform);
  connection.send({ type: "code-open" });
  const opened = await connection.response();
  if (opened.type !== "code-opened") {
    connection.close();
    throw interrupted();
  }
  const code = { number: opened.number, words: randomWords(platform.randomBytes) };
  const expiresAt = platform.epochNow() + Math.min(opened.expiresInMs, MAX_LIFETIME_MS);
  let ending: RivuletError | undefined;
  let endPause: (() => void) | undefined;
  const end = (reason: RivuletError): void => {
    ending ??= reason;
    connection.close(reason);
    endPause?.();
  };
  /** Reconnects meanwhile: a phone drops the socket while its user reads the code out in another app. */
  const firstGuess = async (): Promise<Uint8Array> => {
    for (;;) {
      const message = await connection.next().catch(async (error: RivuletError): Promise<undefined> => {
        if (error.code !== "connection-failed") throw error;
        const pause = deferred();
        endPause = pause.resolve;
        await pause.promise.then(platform.startTimer(endPause, RECONNECT_MS));
      });
      if (ending) throw ending;
      if (platform.epochNow() >= expiresAt) throw expired();
      if (message?.type === "code-data") return dataOf(message);
      if (message) continue;
      connection = new CodeConnection(target, platform);
      connection.send({ type: "code-open", number: code.number });
    }
  };
  /** Takes one guess before the code expires, and no second. The server is trusted with neither. */
  const serve = async (): Promise<void> => {
    const stopTimer = platform.startTimer(() => end(expired()), expiresAt - platform.epochNow());
    const guess = await firstGuess().finally(stopTimer);
    const channel = { send: connection.sendData.bind(connection), receive: () => connection.receiveData() };
    await giveLink({ code, channel, randomBytes: platform.randomBytes }, padded, guess);
    if (ending) throw ending;
  };
  const done = serve().finally(() => connection.close());
  // Callers need not wait for it.
  done.catch(() => undefined);
  const cancel = (): void => end(new RivuletError("aborted", "The code was cancelled."));
  return { code: writeCode(code), expiresAt, done, cancel };
}

function expired(): RivuletError {
  return new RivuletError("code-expired", "The code has expired.");
}
