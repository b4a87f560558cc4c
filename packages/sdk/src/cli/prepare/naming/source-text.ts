import { isUtf8 } from "node:buffer";
import { createReadStream } from "node:fs";
import { readFile } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { brotliDecompressSync, gunzipSync, zstdDecompressSync } from "node:zlib";
import { parseFragment } from "parse5";
import { attempt } from "../../../base/attempt.ts";
import { KIB, MIB } from "../../../base/bytes.ts";
import { savedEncoding } from "../../../base/saved-text.ts";
import { decoded } from "../../../content/url-path.ts";
import type { ListedFile } from "../../../platform/node/listed-file.ts";

/** The formats that name other files: those of the web, of streams, of 3D models, and of games' maps and sprites. */
const SOURCE =
  /\.(x?html?|[cm]?js|css|(geo)?json|webmanifest|svgz?|xml|rss|atom|txt|md|csv|ya?ml|m3u8?|mpd|vtt|gltf|glb|obj|mtl|dae|atlas|fnt|tm[xj]|ts[xj])$/i;
/** It names what crawlers should not visit. */
const ROBOTS = /(^|\/)robots\.txt$/;
const COMPRESSED = /(?<=\.\w+)\.(br|gz|zst|unityweb)$/i;
/** Half of the longest string that V8 can hold. */
const MAX_BYTES = 256 * MIB;

/** Without the suffix of a file that is stored compressed. */
export function uncompressedName(name: string): string {
  return name.replace(COMPRESSED, "");
}

export function isSource(name: string): boolean {
  return SOURCE.test(uncompressedName(name)) && !ROBOTS.test(name);
}

const OWN_TAG = /<script\s[^<>]*data-rivulet-prepared[^>]*>/g;
const HASH_MANIFEST = /^\s*\{\s*"rivulet":\s*\d/;

/** What a file says, without what Rivulet has written. Empty if it cannot be read, which hashing reports. */
export async function readSource(file: ListedFile): Promise<string> {
  const text = await readBytes(file).then(decodeText, () => "");
  return HASH_MANIFEST.test(text) ? "" : text.replace(OWN_TAG, "");
}

async function readBytes({ name, location, sizeBytes }: ListedFile): Promise<Buffer> {
  if (/\.glb$/i.test(name)) return readGlbJson(location);
  if (sizeBytes > MAX_BYTES) return Buffer.alloc(0);
  const bytes = await readFile(location);
  const limit = { maxOutputLength: MAX_BYTES };
  // Buckets also hold gzip under the plain name.
  if (bytes.toString("hex", 0, 2) === "1f8b") return gunzipSync(bytes, limit);
  if (/\.zst$/i.test(name)) return zstdDecompressSync(bytes, limit);
  return COMPRESSED.test(name) ? brotliDecompressSync(bytes, limit) : bytes;
}

/** The first chunk of a binary glTF file, whose length is at byte 12. */
async function readGlbJson(location: string): Promise<Buffer> {
  const start = 20;
  const header = await buffer(createReadStream(location, { end: start - 1 }));
  const length = header.toString("latin1", 16) === "JSON" ? header.readUInt32LE(12) : 0;
  return buffer(createReadStream(location, { start, end: start + Math.min(length, MAX_BYTES) }));
}

function decodeText(bytes: Buffer): string {
  const saved = savedEncoding(bytes);
  if (saved !== "utf-8" || isUtf8(bytes)) return new TextDecoder(saved).decode(bytes);
  const declared = /(?:charset|encoding)[\s="']{1,9}([\w-]+)/i.exec(bytes.toString("latin1", 0, KIB))?.[1];
  const decoder = attempt(() => new TextDecoder(declared ?? "windows-1252")) ?? new TextDecoder();
  return decoder.decode(bytes);
}

/** Also with the further backslashes of JSON within a string. */
const SCRIPT_ESCAPE =
  /\\{1,8}(?:u([\da-fA-F]{4})|u\{([\da-fA-F]{1,6})\}|x([\da-fA-F]{2})|([/"'() ])|([nrt]))|\\\\/g;
const STYLE_ESCAPE = /\\(?:([\da-f]{1,6}) ?|(.))/gi;
const CHARACTER_REFERENCE = /&#?\w{1,32};/g;
const PERCENT_ENCODED = /(?:%[\da-f]{2}){1,1024}/gi;

/** Undoes the escapes of scripts, style sheets, HTML and URLs. The result is in NFC. */
export function unescaped(text: string, name: string): string {
  const plain = /\.css$/i.test(uncompressedName(name))
    ? text.replace(STYLE_ESCAPE, (_, hex, literal) => literal ?? characterOf(hex))
    : text.replace(SCRIPT_ESCAPE, (_, unit, point, byte, literal, control) => {
        const hex = unit ?? point ?? byte;
        // What remains is a path from Windows.
        return hex ? characterOf(hex) : (literal ?? (control ? "\n" : "/"));
      });
  return plain.replace(CHARACTER_REFERENCE, referencedText).replace(PERCENT_ENCODED, decoded).normalize();
}

function characterOf(hex: string): string {
  return String.fromCodePoint(Math.min(Number.parseInt(hex, 16), 0x10ffff));
}

const referencedTexts = new Map<string, string>();

function referencedText(reference: string): string {
  return referencedTexts.getOrInsertComputed(reference, () => {
    const [node] = parseFragment(reference).childNodes;
    return node && "value" in node ? node.value : reference;
  });
}
