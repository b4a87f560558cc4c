import { attempt } from "../../base/attempt.ts";
import { RivuletError } from "../../base/errors.ts";
import { minute } from "../../base/time.ts";
import { randomBytes } from "../../platform/crypto.ts";
import { checkRules } from "../../platform/option-rules.ts";
import { browserPlatform } from "../../platform/peer-platform.ts";
import { deferred } from "../../platform/timers.ts";
import { startTimer } from "../../platform/tracker/connection.ts";
import { pageUrl } from "../../platform/urls.ts";
import type { CodePlatform } from "../code/code-connection.ts";
import { offerLink, type ShareCode } from "../code/offer.ts";
import { redeemLink } from "../code/redeem.ts";
import { readShareLink } from "../format/link.ts";
import { receiveShare } from "../transfer/receive.ts";
import { sendShare } from "../transfer/send.ts";
import { checkShareSettings, type ShareSettings } from "../transfer/share.ts";
import type {
  ReceivedShare,
  ReceiveOptions,
  SendOptions,
  SentShare,
  Shareable,
  ShareOptions,
} from "./api.ts";
import { BrowserShareSource } from "./file-source.ts";
import { pageShare } from "./page-share.ts";
import { openShareSink, receivedShare } from "./received-share.ts";
import { keepScreenOn } from "./screen-lock.ts";
import { selectFiles } from "./selected-files.ts";
import { ShareWorker } from "./worker-client.ts";

export { type ErrorCode, RivuletError } from "../../base/errors.ts";
export { readShareCode } from "../code/code-text.ts";
export type { ShareCode } from "../code/offer.ts";
export type { SharedFile } from "../format/file-stream.ts";
export { readShareLink, type ShareLink } from "../format/link.ts";
export type { ShareEvents, SharePeer, ShareProgress, ShareState } from "../transfer/share.ts";
export * from "./api.ts";
export { droppedFiles } from "./selected-files.ts";

/**
 * Seeds files and folders while this page is open. Resolves before hashing ends.
 * @throws RivuletError `bad-option`, `file-unreadable`, `share-malformed`, `insecure-context`, `unsupported-browser`.
 */
export async function share(
  files: Iterable<Shareable> | FileSystemDirectoryHandle,
  options: SendOptions,
): Promise<SentShare> {
  const settings = checkOptions(options, ["page", "workerUrl"]);
  const link = parsePage(options.page ?? location.href);
  // The sender's query may hold a session.
  if (options.page === undefined) link.search = "";
  const selected = await selectFiles(Symbol.iterator in files ? files : [files]);
  const worker = openWorker(options);
  try {
    const source = new BrowserShareSource(selected, worker);
    const running = await sendShare({ source, settings, platform: browserPlatform() });
    link.hash = running.token;
    if (options.keepScreenOn ?? true) keepScreenOn(running);
    // The worker only hashes, and would keep the last blocks in memory.
    running.done.then(
      () => worker.close(),
      () => undefined,
    );
    return Object.assign(pageShare(running, worker).share, { link: link.href });
  } catch (error) {
    worker.close();
    throw error;
  }
}

const RECEIVE_OPTIONS = ["seed", "confirm", "workerUrl"];

/** Shares that no visit has used for this long are deleted from the disk. */
const MAX_UNUSED_MS = 14 * 24 * 60 * minute;

/**
 * Receives the files of a share URL, or resumes an earlier download.
 * @throws RivuletError `bad-link`, `password-needed`, `password-wrong` (if this browser has a copy), `bad-option`,
 * `insecure-context`, `unsupported-browser`, `share-open-elsewhere`, `worker-unavailable`.
 */
export async function receive(link: string, options: ReceiveOptions): Promise<ReceivedShare> {
  const settings = checkOptions(options, RECEIVE_OPTIONS);
  checkRules(options, [
    ["confirm", (given) => given === undefined || typeof given === "function", "a function"],
  ]);
  const { confirm } = options;
  const { token } = readShareLink(link);
  const opened = deferred();
  const platform = browserPlatform();
  const worker = openWorker(options);
  try {
    const running = await receiveShare({
      token,
      openSink: (id) => openShareSink(worker, id),
      settings,
      platform,
      seed: options.seed ?? true,
      confirm:
        confirm &&
        (async (files) => {
          await opened.promise;
          let isAccepted = false;
          try {
            isAccepted = await confirm(files);
          } catch (error) {
            console.error("[rivulet] `confirm` threw:", error);
          }
          if (!isAccepted) await received.discard();
          return isAccepted;
        }),
    });
    if (options.keepScreenOn ?? true) keepScreenOn(running);
    // After the share is open, so that it does not have to wait.
    void worker.call("forget", { maxAgeMs: MAX_UNUSED_MS }).catch(() => undefined);
    const received: ReceivedShare = receivedShare(running, worker);
    opened.resolve();
    return received;
  } catch (error) {
    worker.close();
    throw error;
  }
}

/**
 * Opens a one-time code for one receiver. Of the options it uses `signal` and `token`.
 * @throws RivuletError `bad-link`, `bad-option`, `codes-unavailable`, `code-rate-limited`, `connection-failed`,
 * `signaling-refused`, `insecure-context`, `unsupported-browser`.
 */
export async function offerCode(link: string, options: SendOptions): Promise<ShareCode> {
  return offerLink(link, checkOptions(options, ["page", "workerUrl"]), codePlatform());
}

/**
 * Uses up a code and returns its link. The sender chooses that: pass it to `receive`, and never navigate to it.
 * @throws RivuletError `bad-code`, `code-unknown`, `code-wrong`, `code-interrupted`, and those of `offerCode`.
 */
export async function redeemCode(code: string, options: ReceiveOptions): Promise<string> {
  return redeemLink(code, checkOptions(options, RECEIVE_OPTIONS), codePlatform());
}

function codePlatform(): CodePlatform {
  const { WebSocket } = globalThis;
  if (!WebSocket)
    throw new RivuletError("unsupported-browser", "WebSocket is not available in this environment.");
  return { WebSocket, startTimer, epochNow: Date.now, randomBytes };
}

function checkOptions(options: ShareOptions, others: readonly string[]): ShareSettings {
  const settings = checkShareSettings(options, { others: [...others, "keepScreenOn"], pageUrl: pageUrl() });
  checkRules(options, [
    ["keepScreenOn", (given) => given === undefined || typeof given === "boolean", "true or false"],
  ]);
  return settings;
}

/** The code of `rivulet-share-worker.js`, which the package's build fills in. */
declare const SHARE_WORKER_CODE: string | undefined;

/** Some bundlers leave the worker's file behind. It is tried first all the same: a CSP may forbid `blob:`. */
function openWorker({ workerUrl }: ShareOptions): ShareWorker {
  if (workerUrl) return new ShareWorker(workerUrl);
  const code = typeof SHARE_WORKER_CODE === "string" ? SHARE_WORKER_CODE : undefined;
  // A bundle that is no module has no URL of its own.
  const beside = attempt(() => new URL("./rivulet-share-worker.js", import.meta.url));
  return new ShareWorker(beside ?? "/rivulet-share-worker.js", code);
}

function parsePage(page: string | URL): URL {
  try {
    return new URL(page, pageUrl());
  } catch (cause) {
    throw new RivuletError("bad-option", `\`page\` must be a URL, not ${JSON.stringify(page)}.`, { cause });
  }
}
