import type { ReceivedShare } from "../../browser/api.ts";
import { portablePaths } from "../../format/local-names.ts";
import { shownName } from "../files/file-name.ts";
import type { Translate } from "../texts.ts";

export type Rename = readonly [path: string, savedPath: string];

export function renamesInArchive({ files, emptyFolders }: ReceivedShare): Rename[] {
  const paths = [...files.map(({ path }) => path), ...emptyFolders];
  const portable = portablePaths(paths);
  return paths.map((path): Rename => [path, portable(path)]).filter(([path, saved]) => path !== saved);
}

/** Adds to the result of saving that names had to change, with the first as an example. */
export function withRenames(text: Translate, result: string, [first]: readonly Rename[]): string {
  if (!first) return result;
  const [before, after] = [first[0].split("/"), first[1].split("/")];
  const at = before.findIndex((name, index) => name !== after[index]);
  const values = { name: shownName(before[at] ?? ""), saved: shownName(after[at] ?? "") };
  return `${result} ${text("save.renamed", values)}`;
}
