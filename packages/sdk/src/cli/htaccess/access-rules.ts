import { existsSync, readFileSync } from "node:fs";
import { resolve, sep } from "node:path";
import { attempt } from "../../base/attempt.ts";
import { someOf } from "../../base/names.ts";
import { decoded } from "../../content/url-path.ts";
import type { ListedFile } from "../../platform/node/listed-file.ts";
import { isAuthorized } from "./authorization.ts";
import { type Directive, parseDirectives } from "./directives.ts";
import { type Htaccess, isRefusedByRedirect, isRefusedByRewrite } from "./rewrites.ts";

/** Apache refuses every request below an `.htaccess` that it cannot read. */
const UNREADABLE: readonly Directive[] = [{ name: "require", args: ["all", "denied"], children: [] }];

/** Tells which files of a folder Apache would refuse to a guest. Reads each `.htaccess`, in the folder and above it, once. */
class AccessRules {
  /** Absolute, with forward slashes, also at the end. */
  readonly #root: string;
  /** That of the root; undefined if it is unknown. */
  readonly #urlPath: string | undefined;
  /** By folder, those that apply to it, from the top down. */
  readonly #files = new Map<string, readonly Htaccess[]>();

  /** `base`: the folder's URL or its path. */
  constructor(directory: string, base: string | undefined) {
    this.#root = resolve(directory).replaceAll(sep, "/").replace(/\/?$/, "/");
    this.#urlPath = base && decoded(new URL(base, "https://site.invalid").pathname);
  }

  /** @param name relative to the folder, with forward slashes */
  denies(name: string): boolean {
    const location = this.#root + name;
    const files = this.#filesOf(parentOf(location));
    const [top] = files;
    if (!top) return false;
    // Without a URL, the highest `.htaccess` is taken to be at the site's root.
    const urlPath = this.#urlPath
      ? this.#urlPath + name
      : location.slice(Math.min(top.folder.length, this.#root.length) - 1);
    const request = { location, urlPath };
    const admits = () =>
      isAuthorized(
        files.map(({ directives }) => directives),
        request,
      ) &&
      !isRefusedByRewrite(files, request) &&
      !isRefusedByRedirect(files, request);
    // A pattern that JavaScript cannot read may deny anything.
    return !attempt(admits);
  }

  #filesOf(folder: string): readonly Htaccess[] {
    let files = this.#files.get(folder);
    if (files) return files;
    const parent = parentOf(folder);
    files = parent === "" ? [] : this.#filesOf(parent);
    const location = `${folder}.htaccess`;
    if (existsSync(location))
      files = [
        ...files,
        { folder, directives: attempt(() => parseDirectives(readFileSync(location))) ?? UNREADABLE },
      ];
    this.#files.set(folder, files);
    return files;
  }
}

/** With a slash at the end; empty for the top. */
function parentOf(location: string): string {
  return location.slice(0, location.slice(0, -1).lastIndexOf("/") + 1);
}

export interface AccessOptions {
  readonly directory: string;
  /** The folder's URL or its path. */
  readonly base?: string | undefined;
  readonly ignoresHtaccess?: boolean | undefined;
}

/** The files that Apache would refuse to a guest. */
export function deniedAmong(files: readonly ListedFile[], options: AccessOptions): Set<ListedFile> {
  const rules = new AccessRules(options.directory, options.base);
  return new Set(options.ignoresHtaccess ? [] : files.filter(({ name }) => rules.denies(name)));
}

export function deniedNote(names: readonly string[]): string {
  return `Excluded because an .htaccess denies access: ${someOf(names)}; --no-htaccess lists them.`;
}
