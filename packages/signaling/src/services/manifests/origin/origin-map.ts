import type { ManifestOptions } from "../../../config/options.ts";
import { readOriginMapping } from "../../../config/origin-mapping.ts";
import { AwsProfile } from "./aws-profile.ts";
import { objectPath, openBucket, type Sign } from "./bucket.ts";
import { FolderThreads } from "./folder-threads.ts";
import { MappedFolder } from "./mapped-folder.ts";

/** One entry of `--origin-map`, ready to be read. A bucket is a URL whose requests are signed. */
export type Mapping = { readonly prefix: string } & (
  | { readonly type: "folder"; readonly folder: MappedFolder }
  | UrlTarget
);

interface UrlTarget {
  readonly type: "url";
  readonly url: string;
  readonly sign?: Sign;
}

/** A public URL below a prefix of `--origin-map`. */
export interface Mapped {
  readonly mapping: Mapping;
  /** Of its canonical form. */
  readonly rest: string;
}

/** @throws RivuletError `bad-option` for a missing folder, and for a bucket without keys. */
export async function openMappings(
  entries: readonly string[],
  { manifestSilenceMs }: ManifestOptions,
  profile: AwsProfile | undefined,
): Promise<Mapping[]> {
  const mappings: Mapping[] = [];
  const threads = new FolderThreads(manifestSilenceMs);
  for (const entry of entries.flatMap((text) => readOriginMapping(text) ?? [])) {
    const { prefix } = entry;
    if (entry.type === "url") mappings.push(entry);
    else if (entry.type === "bucket")
      mappings.push({ prefix, type: "url", ...openBucket(entry, profile ?? new AwsProfile(process.env)) });
    else mappings.push({ prefix, type: "folder", folder: await MappedFolder.open(entry.path, threads) });
  }
  return mappings;
}

/** The request with which a target is read. */
export function targetRequest({ url, sign }: UrlTarget, rest: string): { url: URL; sign: Sign | undefined } {
  return { url: new URL(url + (sign ? objectPath(rest) : rest)), sign };
}
