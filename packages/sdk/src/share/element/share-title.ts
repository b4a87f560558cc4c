import { lastOf } from "../../base/compat.ts";
import type { SharedFile } from "../format/file-stream.ts";
import { shownName } from "./files/file-name.ts";
import type { Translate } from "./texts.ts";

/** What a share is called: its only file, its only folder, or the number of its files. */
export function shareTitle(text: Translate, files: readonly SharedFile[]): string {
  const names = files[0]?.path.split("/") ?? [];
  if (files.length === 1) return shownName(lastOf(names) ?? "");
  const [folder] = names;
  const isOneFolder = folder !== undefined && files.every(({ path }) => path.startsWith(`${folder}/`));
  return isOneFolder ? shownName(folder) : text("files.count", { count: files.length });
}
