/** English has the root order. The device's own locale would give two peers different results. */
const LOCALE = "en";
/** The alphabets and kana lie below this code point, so every letter with variants has one of them there. */
const END_OF_ALPHABETS = 0x3200;
/** Peers choose the characters. */
const MAX_CACHED = 8192;

const cache = new Map<string, string>();
let collator: Intl.Collator | undefined;
let alphabet: readonly string[] | undefined;

/**
 * A key that is equal for strings which `Intl.Collator` calls equal at base sensitivity. It also equates a letter with its
 * decomposed base (й and и), and the Turkish ı with i, since I is the capital of both. Keys are for comparing on this device.
 */
export function fold(text: string): string {
  return text
    .normalize("NFKD")
    .toLowerCase()
    .replaceAll("ı", "i")
    .replaceAll("l·", "l")
    .replace(/[^ -~]/gu, (character) => {
      if (cache.size > MAX_CACHED) cache.clear();
      const base = cache.get(character) ?? baseOf(character);
      cache.set(character, base);
      return base;
    });
}

/** The folded words of a query. */
export function wordsOf(query: string): string[] {
  return fold(query).match(/\S+/g) ?? [];
}

/** Whether a folded name contains all the words. */
export function hasWords(folded: string, words: readonly string[]): boolean {
  return words.every((word) => folded.includes(word));
}

/** The first entry of the alphabet that collates like the character; nothing for an accent. */
function baseOf(character: string): string {
  collator ??= new Intl.Collator(LOCALE, { sensitivity: "base" });
  const { compare } = collator;
  if (compare(character, "") === 0) return "";
  alphabet ??= spellings().sort(compare);
  let low = 0;
  for (let high = alphabet.length - 1; low < high;) {
    const middle = (low + high) >> 1;
    if (compare(alphabet[middle] as string, character) < 0) low = middle + 1;
    else high = middle;
  }
  const found = alphabet[low] as string;
  return compare(found, character) === 0 ? found : character;
}

/** What a character can fold to, the preferred first: the two letters of a ligature such as æ or ß, then single ones. */
function spellings(): string[] {
  const latin = [..."abcdefghijklmnopqrstuvwxyz"];
  const all = [...latin.flatMap((first) => latin.map((second) => first + second)), "וו", "וי", "יי"];
  for (let code = 0; code < END_OF_ALPHABETS; code++) {
    const character = String.fromCharCode(code);
    if (character === character.normalize("NFKD").toLowerCase()) all.push(character);
  }
  return all;
}
