import { promisify } from "node:util";
import { brotliDecompress, gunzip, inflate } from "node:zlib";
import { type Failure, failed } from "../common/failure.ts";
import { quoted } from "../common/quoting.ts";

const DECODERS = new Map<string, (bytes: Buffer, options: { maxOutputLength: number }) => Promise<Buffer>>([
  ["gzip", promisify(gunzip)],
  ["br", promisify(brotliDecompress)],
  ["deflate", promisify(inflate)],
]);

export const CODINGS: readonly string[] = [...DECODERS.keys()];

/** Decodes a response's body. It stops at `maxBytes`, as a small body may expand to gigabytes. */
export async function decompress(
  bytes: Buffer,
  { url, coding, maxBytes }: { readonly url: URL; readonly coding: string; readonly maxBytes: number },
): Promise<Buffer | Failure> {
  try {
    return (await DECODERS.get(coding)?.(bytes, { maxOutputLength: maxBytes })) ?? bytes;
  } catch (error) {
    return error instanceof RangeError
      ? failed("resource-too-large", `${quoted(url.href)} exceeds ${maxBytes} bytes when it is decompressed.`)
      : failed(
          "origin-failed",
          `${quoted(url.href)} is not valid ${coding}, although its Content-Encoding says so.`,
        );
  }
}
