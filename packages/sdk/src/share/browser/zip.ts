import { MIB } from "../../base/bytes.ts";
import type { Modes, SharedFile } from "../format/file-stream.ts";
import { portableName, portablePaths } from "../format/local-names.ts";

interface ZipOptions {
  /** The name of the archive. */
  readonly name: string;
  readonly files: readonly SharedFile[];
  /** Paths of empty folders. */
  readonly folders?: readonly string[];
  readonly modes?: Modes;
  /** Resolves with a complete file, or with undefined for one that will never be. */
  readonly file: (index: number) => Promise<File | undefined>;
  /** Reads all files once, for their checksums. */
  readonly worker: ChecksumWorker;
}

/** The used part of `ShareWorker`. */
export interface ChecksumWorker {
  call(name: "crc", args: { readonly blobs: readonly Blob[] }): Promise<readonly number[]>;
}

/** The worker gets files of this size, or this many, at a time. */
const BATCH_BYTES = 64 * MIB;
const BATCH_FILES = 256;

/**
 * Packs all files into an uncompressed ZIP archive. The archive refers to the files and needs neither memory nor disk for them;
 * it can be read as long as they can. It may be unpacked on any system, so it has only names that all of them accept.
 * @throws RivuletError `file-unreadable`, `worker-unavailable`.
 */
export async function zipFile(options: ZipOptions): Promise<File> {
  const { name, files, folders = [], modes = new Map(), file, worker } = options;
  const portable = portablePaths([...files.map(({ path }) => path), ...folders]);
  const parts: BlobPart[] = [];
  const entries: ZipEntry[] = [];
  let offset = 0;
  const add = (entry: Omit<ZipEntry, "offset">, bytes?: Blob) => {
    const placed = { ...entry, offset };
    const header = fileHeader(placed);
    entries.push(placed);
    parts.push(header, ...(bytes ? [bytes] : []));
    offset += header.byteLength + entry.sizeBytes;
  };

  // `unzip` ignores the mode of a folder that exists already, so each comes before its contents.
  for (const path of [...new Set([...folders, ...privateFolders(files, modes)])].sort()) {
    const name = new TextEncoder().encode(`${portable(path)}/`);
    add({ name, sizeBytes: 0, crc: 0, modifiedAt: Date.now(), kind: "folder", mode: modes.get(path) });
  }

  let batch: { readonly shared: SharedFile; readonly blob: Blob }[] = [];
  let batchBytes = 0;
  const addBatch = async () => {
    const crcs = await worker.call("crc", { blobs: batch.map(({ blob }) => blob) });
    batch.forEach(({ shared, blob }, at) => {
      const { path, sizeBytes, modifiedAt = 0, executable } = shared;
      const kind = executable ? "program" : "file";
      const name = new TextEncoder().encode(portable(path));
      add({ name, sizeBytes, crc: crcs[at] ?? 0, modifiedAt, kind, mode: modes.get(path) }, blob);
    });
    batch = [];
    batchBytes = 0;
  };
  for (const [index, shared] of files.entries()) {
    const blob = await file(index);
    if (!blob) continue;
    batch.push({ shared, blob });
    batchBytes += shared.sizeBytes;
    if (batchBytes >= BATCH_BYTES || batch.length >= BATCH_FILES) await addBatch();
  }
  await addBatch();
  return new File([...parts, ...directory(entries, offset)], name, { type: "application/zip" });
}

/** An archive is called after the share's only file or folder. Several have no name in common. */
export function archiveName(files: readonly SharedFile[], folders: readonly string[]): string {
  const paths = [...files.map(({ path }) => path), ...folders];
  const [name = "", ...others] = new Set(paths.map((path) => path.split("/")[0]));
  if (others.length > 0) return "files.zip";
  return portableName(`${paths[0] === name ? name.replace(/(.)\.[^.]+$/, "$1") : name}.zip`);
}

/** Other folders with files need no entry: the files' paths imply them. */
function privateFolders(files: readonly SharedFile[], modes: Modes): string[] {
  const filePaths = new Set(files.map(({ path }) => path));
  return [...modes].flatMap(([path, mode]) =>
    filePaths.has(path) || (mode & 0o055) === 0o055 ? [] : [path],
  );
}

/*
 * The records of a ZIP archive, after PKWARE's APPNOTE.TXT 6.3.10: a header before each file (§4.3.7), a directory of all files
 * (§4.3.12), and the end of the directory (§4.3.14 to §4.3.16). Numbers that are too long for their fields follow in ZIP64
 * fields (§4.5.3).
 */

/** One file or folder of an archive. */
interface ZipEntry {
  /** The path in UTF-8; that of a folder ends with a slash. */
  readonly name: Uint8Array;
  readonly sizeBytes: number;
  readonly crc: number;
  /** Ms since 1970. */
  readonly modifiedAt: number;
  readonly kind: keyof typeof MODES;
  /** The sender's permissions. */
  readonly mode?: number | undefined;
  /** Where its header is in the archive. */
  readonly offset: number;
}

/** ZIP 4.5, the first version with ZIP64. */
const VERSION = 45;
/** The system whose file modes are used. */
const UNIX = 3 << 8;
/** Unix modes in the upper half; a folder also has the bit of MS-DOS. */
const MODES = {
  file: 0o100644 * 2 ** 16,
  program: 0o100755 * 2 ** 16,
  folder: 0o040755 * 2 ** 16 + 0x10,
} as const;
const UTF8_NAME = 1 << 11;
const MAX_16 = 0xffff;
const MAX_32 = 0xffffffff;

/** The header in front of a file's bytes. */
export function fileHeader(entry: ZipEntry): Uint8Array<ArrayBuffer> {
  const { sizeBytes, name } = entry;
  const extra = extraFields(entry, sizeBytes >= MAX_32 ? [sizeBytes, sizeBytes] : []);
  return record(u32(0x04034b50), commonFields(entry, extra.length), name, extra);
}

/** The directory, which begins at `offset`, behind the last file. */
export function directory(entries: readonly ZipEntry[], offset: number): Uint8Array<ArrayBuffer>[] {
  const headers = entries.map(directoryHeader);
  const length = headers.reduce((sum, { byteLength }) => sum + byteLength, 0);
  const count = entries.length;
  if (count >= MAX_16 || length >= MAX_32 || offset >= MAX_32) {
    const head = record(u32(0x06064b50), u64(44), u16(UNIX | VERSION, VERSION), u32(0, 0));
    const locator = record(u32(0x07064b50, 0), u64(offset + length), u32(1));
    headers.push(record(head, u64(count, count, length, offset), locator));
  }
  const shortCount = Math.min(count, MAX_16);
  const range = u32(Math.min(length, MAX_32), Math.min(offset, MAX_32));
  return [...headers, record(u32(0x06054b50), u16(0, 0, shortCount, shortCount), range, u16(0))];
}

function directoryHeader(entry: ZipEntry): Uint8Array<ArrayBuffer> {
  const { sizeBytes, offset, name } = entry;
  const long = [sizeBytes, sizeBytes, offset].filter((value) => value >= MAX_32);
  const extra = extraFields(entry, long);
  const head = record(u32(0x02014b50), u16(UNIX | VERSION), commonFields(entry, extra.length));
  return record(head, u16(0, 0, 0), u32(attributes(entry), Math.min(offset, MAX_32)), name, extra);
}

/** `unzip` applies no umask, so the sender's mode only takes permissions away, and only from others than the owner. */
function attributes({ kind, mode = 0o777 }: ZipEntry): number {
  return (MODES[kind] & ~((~mode & 0o077) << 16)) >>> 0;
}

function commonFields({ sizeBytes, crc, modifiedAt, name }: ZipEntry, extraBytes: number): Uint8Array {
  const { date, time } = dosTime(modifiedAt);
  const size = Math.min(sizeBytes, MAX_32);
  return record(u16(VERSION, UTF8_NAME, 0, time, date), u32(crc, size, size), u16(name.length, extraBytes));
}

/** @param long the numbers for the ZIP64 field */
function extraFields({ modifiedAt }: ZipEntry, long: readonly number[]): Uint8Array {
  // The "extended timestamp" of Info-ZIP's proginfo/extrafld.txt: seconds since 1970, which have no time zone.
  const timestamp = record(u16(0x5455, 5), [1], u32(Math.floor(modifiedAt / 1000)));
  return long.length === 0 ? timestamp : record(timestamp, u16(1, 8 * long.length), u64(...long));
}

/** Local time, from 1980 to 2107. */
function dosTime(modifiedAt: number): { readonly date: number; readonly time: number } {
  const at = new Date(modifiedAt);
  const year = at.getFullYear() - 1980;
  if (!(year >= 0 && year < 128)) return { date: (1 << 5) | 1, time: 0 };
  return {
    date: (year << 9) | ((at.getMonth() + 1) << 5) | at.getDate(),
    time: (at.getHours() << 11) | (at.getMinutes() << 5) | (at.getSeconds() >> 1),
  };
}

function record(...fields: readonly Iterable<number>[]): Uint8Array<ArrayBuffer> {
  const bytes: number[] = [];
  for (const field of fields) bytes.push(...field);
  return new Uint8Array(bytes);
}

const u16 = (...values: number[]) => littleEndian(values, 2);
const u32 = (...values: number[]) => littleEndian(values, 4);
const u64 = (...values: number[]) => littleEndian(values, 8);

function* littleEndian(values: readonly number[], length: number): Iterable<number> {
  for (const value of values) for (let at = 0; at < length; at++) yield Math.floor(value / 256 ** at) % 256;
}
