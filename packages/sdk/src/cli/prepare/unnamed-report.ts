import { basename, dirname, extname } from "node:path/posix";
import { formatBytes } from "../../base/bytes.ts";
import { counted, someOf } from "../../base/names.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { isCompressedCopy } from "../decoded-files.ts";
import { quoted } from "../printed-command.ts";
import { MIN_LARGE_BYTES } from "./large-files.ts";

/** More large files of one type in a folder get one glob. */
const MAX_SINGLE_FILES = 3;
const MAX_ROWS = 10;
const INDENT = " ".repeat(12);

/** The summary's lines on the files that nothing names: each large one with the flag that lists it. */
export function unnamedLines(files: readonly ListedFile[]): string[] {
  if (files.length === 0) return [];
  const paths = new Set(files.map(({ path }) => path));
  const originals = files.filter(({ path }) => !isCompressedCopy(path, paths));
  const kinds = Map.groupBy(originals, ({ name }) => `${dirname(name)}/*${extname(name)}`);
  const rows = [...kinds].flatMap(([glob, all]) => {
    const large = all.filter(({ sizeBytes }) => sizeBytes >= MIN_LARGE_BYTES);
    // Such as the tiles of a map.
    const isBulk = large.length === 0 && bytesOf(all) >= MIN_LARGE_BYTES;
    // A glob without an extension would also match subfolders and private files.
    return !glob.endsWith("*") && (isBulk || large.length > MAX_SINGLE_FILES)
      ? [{ glob, files: all }]
      : // Without a slash, a glob would match the name in every folder.
        large.map((file) => ({ glob: `${dirname(file.name)}/${basename(file.name)}`, files: [file] }));
  });
  const shown = rows.sort((a, b) => bytesOf(b.files) - bytesOf(a.files)).slice(0, MAX_ROWS);
  const head = `  Left out  ${counted(files.length, "file")}, ${formatBytes(bytesOf(files))}, that no public page or script names`;
  if (shown.length === 0) return [`${head}: ${someOf(originals.map(({ name }) => name))}`];
  return [
    `${head}. To publish and share large ones, pass:`,
    ...shown.map(({ glob, files }) => {
      const count = files.length > 1 ? `${counted(files.length, "file")}, ` : "";
      return `${INDENT}--include ${quoted(glob)}  (${count}${formatBytes(bytesOf(files))})`;
    }),
    ...(rows.length > MAX_ROWS
      ? [`${INDENT}and ${rows.length - MAX_ROWS} more; --list-unnamed lists all`]
      : []),
  ];
}

function bytesOf(files: readonly ListedFile[]): number {
  return files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
}
