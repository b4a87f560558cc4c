import type { ListedFile } from "../../platform/node/listed-file.ts";
import { fixForEarly, isOfPlayer } from "../routes/element-requests.ts";
import type { PageLoads } from "./large-files.ts";

/** What becomes of a page's large files when it is a visitor's first. */
export interface FirstVisit {
  /** Those of players with `data-rivulet`, which can come from peers. */
  readonly played: readonly ListedFile[];
  /** Those that scripts name. They can too, if the page itself calls `fetch`. */
  readonly scripted: readonly ListedFile[];
  /** Those that cannot, until the markup changes. */
  readonly missed: readonly { readonly name: string; readonly isPlayed: boolean; readonly fix: string }[];
}

/** `lost`: the paths that are not shared on the host that the page names. */
export function firstVisitOf(loads: PageLoads, hasEarlyTag: boolean, lost: ReadonlySet<string>): FirstVisit {
  const { files, marked, missed, scripts } = loads;
  const reached = hasEarlyTag
    ? files.filter((file) => !lost.has(file.path) && !missed.some((one) => one.file === file))
    : [];
  return {
    played: reached.filter((file) => marked.includes(file)),
    scripted: scripts.length > 0 ? reached.filter((file) => !marked.includes(file)) : [],
    missed: missed.map(({ file, element }) => ({
      name: file.name,
      isPlayed: isOfPlayer(element),
      fix: fixForEarly(element),
    })),
  };
}
