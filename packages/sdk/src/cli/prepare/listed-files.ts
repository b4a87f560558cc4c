import { dirname, join } from "node:path";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { deniedAmong } from "../htaccess/access-rules.ts";
import { listFolder, type PublishedFolder } from "../manifest-builder.ts";
import { findPublished } from "./naming/published-files.ts";
import { isSource } from "./naming/source-text.ts";

export interface ListOptions extends PublishedFolder {
  /** The locations of the manifest and the scripts. */
  readonly omit: readonly string[];
  /** Also list the files that the site does not name. */
  readonly listsUnnamed: boolean;
}

export interface SiteListing {
  /** Also those that the manifest leaves out: their pages get the tag too. */
  readonly files: readonly ListedFile[];
  readonly listed: readonly ListedFile[];
  readonly unnamed: readonly ListedFile[];
  readonly denied: readonly ListedFile[];
  /** The folders that may have drafts of other runs. */
  readonly draftFolders: ReadonlySet<string>;
}

/** Decides which files the manifest lists. No tag may name the others either. */
export async function listSite(options: ListOptions): Promise<SiteListing> {
  const { files, consulted, include, drafts } = await listFolder({ ...options, consult: isSource });
  const all = [...files, ...consulted];
  const [denied, excluded] = [deniedAmong(all, options), new Set(consulted)];
  const allowed = files.filter((file) => !denied.has(file));
  const published = options.listsUnnamed
    ? new Set(all)
    : await findPublished({
        files: all,
        isIncluded: (file) => include.has(file.name) && !excluded.has(file),
        isExcluded: (file) => excluded.has(file),
        isDenied: (file) => denied.has(file),
      });
  const locationOf = (name: string): string => join(options.directory, name);
  // A symlink may lead into a folder that is not listed.
  const targets = files.filter(({ name, location }) => location !== locationOf(name));
  const locations = [...drafts.map(locationOf), ...targets.map(({ location }) => location)];
  return {
    files,
    listed: allowed.filter((file) => published.has(file)),
    unnamed: allowed.filter((file) => !published.has(file)),
    denied: files.filter((file) => denied.has(file)),
    draftFolders: new Set(locations.map(dirname)),
  };
}
