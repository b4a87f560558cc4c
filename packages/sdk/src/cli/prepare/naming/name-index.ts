/** A place in a text that has the name of a file or a folder. */
export interface Mention {
  /** The known names that slashes join there. */
  readonly names: readonly string[];
  /** How many `../` come before them; undefined after any other slash, as in an absolute URL. */
  readonly levelsUp: number | undefined;
  /** An unknown name follows, as in `video/mp4`, so the last one is only a folder's. */
  readonly isPrefix: boolean;
}

/** A name next to one of these characters is only a part of another name. Bounded, or inlined data would overflow the stack. */
const WORD = /[\p{L}\p{N}\p{M}\p{So}_@~+.-]{1,1024}/gu;
/** The characters before and after a name without a dot that tell a URL from prose. */
const URL_DELIMITERS = /^(["'`]["'`?#]|=[\s>]|\/.|.\/)$/s;

interface Match {
  readonly name: string;
  readonly start: number;
  readonly end: number;
  /** The match that a slash joins to this one. */
  readonly parent: Match | undefined;
}

/** Finds any number of whole names in a text, in one pass. */
export class NameIndex {
  readonly #names: ReadonlySet<string>;
  /** By a name's last word: how many characters such names have before and after it, longest first. */
  readonly #margins = new Map<string, (readonly [before: number, after: number])[]>();

  /** @param names without slashes */
  constructor(names: ReadonlySet<string>) {
    this.#names = names;
    for (const name of names) {
      const last = [...name.matchAll(WORD)].findLast(([word]) => withoutFullStop(word) !== "");
      if (!last) continue;
      const word = withoutFullStop(last[0]);
      const [before, after] = [last.index, name.length - last.index - word.length];
      const margins = this.#margins.getOrInsert(word, []);
      if (margins.some((one) => one[0] === before && one[1] === after)) continue;
      margins.push([before, after]);
      margins.sort((a, b) => b[0] + b[1] - a[0] - a[1]);
    }
  }

  /** Each distinct one once. */
  mentionsIn(text: string): Mention[] {
    const matches: Match[] = [];
    for (const { 0: word, index } of text.matchAll(WORD)) {
      const found = this.#nameAt(text, withoutFullStop(word), index);
      if (!found) continue;
      // In "map.png copy.png", the first word is no name of its own.
      while ((matches.at(-1)?.end ?? 0) > found.start) matches.pop();
      const last = matches.at(-1);
      matches.push({
        ...found,
        parent: last?.end === found.start - 1 && text[last.end] === "/" ? last : undefined,
      });
    }
    const mentions = new Map<string, Mention>();
    for (const [at, match] of matches.entries()) {
      if (matches[at + 1]?.parent === match) continue;
      const names: string[] = [];
      let start = 0;
      for (let one: Match | undefined = match; one; one = one.parent) {
        names.push(one.name);
        start = one.start;
      }
      const delimiters = (text[start - 1] ?? " ") + (text[match.end] ?? " ");
      if (names.length === 1 && !match.name.includes(".") && !URL_DELIMITERS.test(delimiters)) continue;
      if (text.endsWith("</", start)) continue;
      const isPrefix = /^\/\w/.test(text.slice(match.end, match.end + 2));
      const levelsUp = levelsBefore(text, start);
      const key = `${levelsUp} ${isPrefix}/${names.reverse().join("/")}`;
      if (!mentions.has(key)) mentions.set(key, { names, levelsUp, isPrefix });
    }
    return [...mentions.values()];
  }

  #nameAt(text: string, word: string, index: number): Omit<Match, "parent"> | undefined {
    for (const [before, after] of this.#margins.get(word) ?? []) {
      const [start, end] = [index - before, index + word.length + after];
      const name = start < 0 ? "" : text.slice(start, end);
      if (!this.#names.has(name)) continue;
      const neighbours = (text[start - 1] ?? "") + (after > 0 ? (text[end] ?? "") : "");
      if (neighbours.search(WORD) < 0) return { name, start, end };
    }
    return undefined;
  }
}

function withoutFullStop(word: string): string {
  let end = word.length;
  while (word[end - 1] === ".") end--;
  return word.slice(0, end);
}

function levelsBefore(text: string, start: number): number | undefined {
  let [at, levels] = [start, 0];
  for (; text.endsWith("../", at); at -= 3) levels++;
  if (text.endsWith("./", at)) at -= 2;
  return levels === 0 && text[at - 1] === "/" ? undefined : levels;
}
