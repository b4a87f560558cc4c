// What the steps of the build return.
import type { OutputFile } from "esbuild";

/** A file for people to use, whose size is printed. */
export interface Built {
  /** From the repository's root. */
  readonly file: string;
  /** The absolute paths of the file and of the chunks that load with it. */
  readonly parts: readonly string[];
}

/** The text of the first of esbuild's files whose name has this ending. */
export function textOf(files: readonly OutputFile[], ending = ""): string {
  const file = files.find(({ path }) => path.endsWith(ending));
  if (!file) throw new Error(`esbuild wrote no *${ending} file.`);
  return file.text;
}
