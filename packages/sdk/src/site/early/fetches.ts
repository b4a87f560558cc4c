import { attempt } from "../../base/attempt.ts";
import { MIB } from "../../base/bytes.ts";
import { isInstance } from "../../base/realms.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import { abortable } from "../../platform/timers.ts";
import { fileRequestOf } from "../service-worker/file-request.ts";
import { Download } from "./download.ts";
import { hook } from "./hook.ts";
import type { LargeFiles } from "./large-files.ts";

/** A folder may have small files too. */
const MIN_BYTES = 1 * MIB;

export interface FetchParts {
  readonly files: LargeFiles;
  /** Set if the site lets requests wait for peers. Settles when the Service Worker can serve them. */
  readonly patience: Promise<void> | undefined;
  readonly onDownload: (download: Download) => void;
}

/** Makes the responses to `fetch` of large files such that the engine can continue them. */
export function watchFetches(parts: FetchParts): void {
  const downloads = new WeakMap<object, Download>();
  const onDownload = (download: Download) => {
    downloads.set(download.response, download);
    parts.onDownload(download);
  };
  hook(window, "fetch", (send: typeof fetch, _, [input, init]: Parameters<typeof fetch>) => {
    const request = attempt(() => largeRequest(parts.files, input, init));
    return request ? download(request, send, { ...parts, onDownload }) : (send as () => Promise<Response>)();
  });
  for (const name of ["compileStreaming", "instantiateStreaming"])
    hook(
      globalThis.WebAssembly ?? {},
      name,
      async (compile, _, [source, ...rest]: [object, ...unknown[]]) => {
        const response = await source;
        const download = downloads.get(response);
        if (!download || download.head.bodyUsed) return compile(response, ...rest);
        // Browsers cache compiled code only for a response of their own, so that is compiled unless it gets cancelled.
        try {
          return await compile(download.head.clone(), ...rest);
        } catch (error) {
          if (!download.isTakenOver) throw error;
          return await compile(response, ...rest);
        } finally {
          if (!download.response.bodyUsed) download.response.body?.cancel().catch(() => undefined);
        }
      },
    );
}

/** Undefined unless it is a plain request for a whole file that the tag names. */
export function largeRequest(
  files: LargeFiles,
  input: RequestInfo | URL,
  init?: RequestInit,
): Request | undefined {
  const given = isInstance(input, Request) ? input : undefined;
  // A copy of a request would take its body.
  if (!files.has(given?.url ?? String(input)) || !/^get$/i.test(init?.method ?? given?.method ?? "GET"))
    return undefined;
  const request = new Request(input, init);
  // A browser continues a preload that the page cancels.
  const links = [...document.querySelectorAll<HTMLLinkElement>("link[rel~=preload]")];
  const isPreloaded = links.some(({ href }) => href === request.url);
  const isPlain = fileRequestOf(request, location.origin)?.range === null && !request.integrity;
  return isPlain && !isPreloaded ? request : undefined;
}

async function download(request: Request, send: typeof fetch, parts: FetchParts): Promise<Response> {
  const { url, signal, referrer, referrerPolicy } = request;
  signal.throwIfAborted();
  if (parts.patience) await abortable(parts.patience, signal);
  const abort = new AbortController();
  signal.addEventListener("abort", () => abort.abort(signal.reason));
  const known = parts.files.announce(url, false);
  const head = await send(request, { signal: abort.signal, referrer, referrerPolicy });
  const { status, headers, redirected } = head;
  if (status !== 200 || redirected || Number(headers.get("content-length") ?? MIN_BYTES) < MIN_BYTES)
    return head;
  // A Service Worker that knows the file continues it with peers itself, unless it began compressed and without them.
  const reply = await known;
  if (reply === "has-peers" || (reply === "listed" && !contentEncoding(headers))) return head;
  const download = new Download(request, head, abort);
  parts.onDownload(download);
  return download.response;
}
