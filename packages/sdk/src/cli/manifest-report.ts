import { someOf } from "../base/names.ts";
import { summarizeNames } from "../platform/node/published-names.ts";
import { deniedNote } from "./htaccess/access-rules.ts";
import type { BuiltManifest } from "./manifest-builder.ts";

/** Sentences on what a manifest leaves out although nobody excluded it. */
export function omissions(
  { skippedLinks, privateNames, deniedNames, lacksRoutes }: BuiltManifest,
  directory: string,
): string[] {
  return [
    skippedLinks > 0 && `Skipped ${skippedLinks} symbolic link(s) that point outside ${directory}.`,
    privateNames.length > 0 &&
      `Excluded as private: ${someOf(summarizeNames(privateNames))}; --include lists them.`,
    deniedNames.length > 0 && deniedNote(deniedNames),
    lacksRoutes &&
      `The route table is too large, so no page is prefetched; pass --split, or an --out in ${directory}.`,
  ].filter((sentence) => sentence !== false);
}
