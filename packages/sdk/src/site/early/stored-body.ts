import { readVerified, type WholeFile, wholeFilePart } from "../../bodies/whole-file.ts";
import type { ByteRange } from "../../client/response.ts";
import type { Rest } from "./download.ts";

/**
 * The body of a file's record in the store. If that is damaged, the page's request is repeated: the Service Worker then finds
 * the damage too, deletes the record, and turns to the origin.
 */
export function storedBody(file: WholeFile, repeat: () => Promise<Response>): Rest {
  let repeated: Promise<Blob> | undefined;
  const read = (range: ByteRange) =>
    readVerified(file, range).catch(async () => {
      repeated ??= repeat().then((response) => response.blob());
      return readVerified({ ...file, blob: await repeated }, range);
    });
  const range = { start: 0, end: file.sizeBytes };
  return { ...wholeFilePart(file, range, read), readAll: () => read(range) };
}
