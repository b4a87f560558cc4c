import { normalize, resolve, sep } from "node:path";

/**
 * Globs are relative to the folder. One that begins with the folder itself, as in `rivulet manifest site --exclude
 * site/drafts`, also counts without it. Otherwise it would match nothing, and the files would be published.
 */
export function globsBelow(directory: string, given: { exclude?: string[]; include?: string[] }) {
  const prefixes = [normalize(directory), resolve(directory)].map(
    (folder) => `${folder.replaceAll(sep, "/").replace(/\/$/, "")}/`,
  );
  const variants = (glob: string) => {
    const plain = glob.replace(/^(\.\/)+/, "");
    const prefix = prefixes.find((one) => plain.startsWith(one) && plain !== one);
    return prefix === undefined ? [glob] : [glob, `/${plain.slice(prefix.length)}`];
  };
  return { exclude: given.exclude?.flatMap(variants) ?? [], include: given.include?.flatMap(variants) ?? [] };
}
