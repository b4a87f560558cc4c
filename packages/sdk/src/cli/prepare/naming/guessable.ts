/** A word, perhaps numbered; an abbreviation; or a small number. */
const PART = /^(\p{Lu}?\p{Ll}{1,12}\d{0,2}|\p{Lu}{1,4}|\d{1,4}|[23][dD])$/u;
/** As in most strings of random letters. */
const UNPRONOUNCEABLE = /[b-df-hj-np-tv-xz]{5}|q[^u]/i;
const EXTENSIONS = /(\.(min|bundle|chunk))?(\.[a-z][a-z\d]{0,10})?$/i;

/** True for a name that a person would choose, of one or two words: `chess`, `level-2.json`. In doubt it is a secret. */
export function isGuessable(name: string): boolean {
  const parts = name.replace(EXTENSIONS, "").split(/[-_. ]/);
  return (
    parts.length <= 2 &&
    parts.every((part) => PART.test(part) && !UNPRONOUNCEABLE.test(part)) &&
    parts.filter((part) => /\d/.test(part)).length <= 1
  );
}

/** The content hashes in the name of a bundler's chunk. webpack and VitePress assemble such names from a table of hashes. */
export function chunkHashesOf(name: string): string[] {
  const parts = /^(.*)\.([cm]?js|css|wasm)$/.exec(name)?.[1]?.split(".") ?? [];
  return parts.flatMap(
    (part) =>
      /(?<=^|-)[\da-f]{8,}$/.exec(part)?.[0] ?? (/^[\w-]{8,}$/.test(part) && !isGuessable(part) ? part : []),
  );
}
