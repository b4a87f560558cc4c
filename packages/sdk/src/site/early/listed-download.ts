import { second } from "../../base/time.ts";
import { matchesHash } from "../../bodies/piece-verifier.ts";
import type { ListedFileEntry, ListedFiles } from "../../client/manifest/listed-files.ts";
import { UrlMap } from "../../client/manifest/url-map.ts";
import { decodedUrl } from "../../content/decoded-files.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import { sleep } from "../../platform/timers.ts";
import type { ListedFile } from "../service-worker/listed-files.ts";
import type { Download } from "./download.ts";

const CHECK_EVERY_MS = second / 10;

export type Listed = Omit<ListedFile, "url" | "root" | "manifest" | "isCurrent">;

/** The listed file that a download brings: for one that is stored compressed, the form in which the page gets it. */
export async function listedFileOf(
  download: Download,
  { entries, rules, publishedAt }: ListedFiles,
): Promise<Listed | undefined> {
  const { request, head } = download;
  const byUrl = new UrlMap(
    rules,
    entries.map((entry) => [entry[0], entry] as const),
  );
  const fileOf = ([listedUrl, sizeBytes, pieceBytes, mediaType, , hashes]: ListedFileEntry): Listed => ({
    ...{ listedUrl, sizeBytes, pieceBytes, mediaType, hashes, publishedAt },
    isOptedIn: false,
  });
  const [stored, decoded] = [byUrl.get(request.url), byUrl.get(decodedUrl(request.url))];
  if (!stored || !decoded) return stored && fileOf(stored);
  // CORS hides Content-Encoding.
  const isDecoded =
    contentEncoding(head.headers) || (head.type === "cors" && !(await beginsAs(download, fileOf(stored))));
  return isDecoded ? { ...fileOf(decoded), storedBytes: stored[1] } : fileOf(stored);
}

async function beginsAs(download: Download, file: Listed): Promise<boolean> {
  const length = Math.min(file.pieceBytes, file.sizeBytes);
  while (download.isOpen && download.receivedBytes < length) await sleep(CHECK_EVERY_MS);
  return download.copy?.start === 0 && matchesHash(file, 0, download.copy.peek(length));
}
