import { malformed, record } from "./manifest-fields.ts";
import { type ManifestPart, parseParts, partFor } from "./manifest-parts.ts";

/*
 * A route table says which files each page loads. A manifest's "routes" is one table, or the parts of a split one.
 *
 *   { "files": [ "app.js", [{ "media"?: "…", "sizes"?: "50vw", "srcset": [["a.jpg", "400w"], … ] }, … ], … ],
 *     "rows": [ [<key>, <indices of files>, <indices of guesses>], … ] }
 */
export interface Route {
  /** The most important first. */
  readonly files: readonly RouteFile[];
  /** What its scripts may load on demand. */
  readonly guesses: readonly RouteFile[];
}

/** A path below the manifest's base, or the sources of a responsive image. */
export type RouteFile = string | readonly ImageSource[];

export interface ImageSource {
  readonly media?: string | undefined;
  readonly sizes?: string | undefined;
  /** The path of an unlisted candidate is empty. */
  readonly srcset: readonly (readonly [path: string, descriptor: string])[];
}

/** The key of a single-page app's shell, which hosts serve for every path that has no file. */
export const APP_SHELL = "*";

/** The same for all paths at which static hosts serve a page: `a`, `a/`, `a.html` and `a/index.html`. */
export function routeKey(path: string): string {
  return path.replace(/[?#].*/s, "").replace(/(^|\/)index\.html?$|\.html?$|\/$/i, "");
}

export function formatRoutes(routes: Iterable<readonly [key: string, route: Route]>): string {
  const indices = new Map<string, number>();
  const indexOf = (file: RouteFile) => {
    const text = JSON.stringify(file);
    return indices.get(text) ?? indices.set(text, indices.size).size - 1;
  };
  const rows = Array.from(routes, ([key, { files, guesses }]) => [
    key,
    files.map(indexOf),
    guesses.map(indexOf),
  ]);
  return `{"files":[${[...indices.keys()]}],"rows":${JSON.stringify(rows)}}`;
}

/**
 * Returns a lookup by path for a manifest's `routes`. `load`: a part's verified JSON, or undefined to do without it.
 * The lookup rejects where a table is malformed.
 */
export function routeFinder(routes: unknown, load: (part: ManifestPart) => Promise<unknown>) {
  const find = async (key: string): Promise<Route | undefined> => {
    const parts = Array.isArray(routes) && parseParts(routes);
    const part = parts && partFor(parts, key);
    const table = parts ? part && (await load(part)) : routes;
    if (table === undefined) return undefined;
    const { files, rows } = record(table, '"routes"');
    if (!Array.isArray(files) || !Array.isArray(rows)) throw malformed('"routes" must have files and rows');
    const row = rows.find(([one]) => one === key);
    const filesAt = (indices: readonly number[]) => indices.map((index) => files[index]);
    return row && { files: filesAt(row[1]), guesses: filesAt(row[2]) };
  };
  return async (path: string): Promise<Route | undefined> =>
    (await find(routeKey(path))) ?? (/^[^?#]*\.\w+([?#]|$)/.test(path) ? undefined : find(APP_SHELL));
}
