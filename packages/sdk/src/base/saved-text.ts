import { RivuletError } from "./errors.ts";

/**
 * Decodes a hand-edited text file: UTF-8, or UTF-16 as some Windows programs save it. A byte order mark is optional,
 * and is removed.
 * @throws RivuletError `file-unreadable`; the caller must put the file's name before its message.
 */
export function savedText(bytes: Uint8Array): string {
  const encoding = savedEncoding(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    const readable = lenientText(bytes);
    const line = readable.slice(0, readable.indexOf("\ufffd")).split("\n").length;
    const message = `line ${line} is not text in ${encoding.toUpperCase()}; save the file as UTF-8`;
    throw new RivuletError("file-unreadable", message, { cause });
  }
}

/** As `savedText`, but invalid bytes become U+FFFD. */
export function lenientText(bytes: Uint8Array): string {
  return new TextDecoder(savedEncoding(bytes)).decode(bytes);
}

/** Without a BOM it is UTF-16 if one of the first two bytes is 0, because such files start with an ASCII character. */
export function savedEncoding([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}
