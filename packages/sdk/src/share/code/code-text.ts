import { RivuletError } from "../../base/errors.ts";
import { nearestName } from "../../base/names.ts";
import { MAX_CODE_NUMBER } from "../../protocol/signaling/limits.ts";
import { codeWords } from "./words.ts";

/** A short code. The server sees the number, and never the words. */
export interface Code {
  readonly number: number;
  readonly words: readonly string[];
}

export function writeCode({ number, words }: Code): string {
  return [number, ...words].join("-");
}

/** The list's length divides 2^16, so every word is equally likely. */
export function randomWords(randomBytes: (length: number) => Uint8Array): string[] {
  const list = codeWords();
  const draws = new Uint16Array(Uint8Array.from(randomBytes(4)).buffer);
  return Array.from(draws, (draw) => list[draw % list.length] as string);
}

/** Far more than any code with blanks around it. */
const MAX_TEXT_LENGTH = 200;

/** @throws RivuletError `bad-code`. */
export function readCode(text: string): Code {
  const [digits = "", ...typed] = typeof text === "string" ? partsOf(text) : [];
  const number = Number(digits);
  if (!(number >= 1 && number <= MAX_CODE_NUMBER) || typed.some((part) => /\d/.test(part))) throw malformed();
  const list = codeWords();
  // A keyboard may have split a word, or the blank between the two may be missing.
  const letters = typed.join("");
  const first = list.find((word) => letters.startsWith(word)) ?? "";
  const second = letters.slice(first.length);
  if (first !== "" && list.includes(second)) return { number, words: [first, second] };
  if (typed.length !== 2) throw malformed();
  const complaints = typed.filter((word) => !list.includes(word)).map((word) => unknownWord(word, list));
  throw new RivuletError("bad-code", [...new Set(complaints)].join(" "));
}

/**
 * Checks a typed code without using it up, and returns it as `412-amber-tiger`. Case, blanks and punctuation do not matter.
 * @throws RivuletError `bad-code`, which names the nearest word to one that is not in the list.
 */
export function readShareCode(text: string): string {
  return writeCode(readCode(text));
}

/** For text that is not a link: whether it was meant as a code. */
export function resemblesCode(text: string): boolean {
  const parts = /[#/]/.test(text) ? [] : partsOf(text);
  return /^\d/.test(parts[0] ?? "") || codeWords().some((word) => parts.includes(word));
}

function partsOf(text: string): string[] {
  if (text.length > MAX_TEXT_LENGTH) return [];
  const plain = text
    .normalize("NFKD")
    .toLowerCase()
    .replace(/[\p{M}\p{Cf}]/gu, "");
  return plain.match(/\d+|\p{L}+/gu) ?? [];
}

function unknownWord(word: string, list: readonly string[]): string {
  const sorted = (letters: string): string => [...letters].sort().join("");
  // Two swapped letters count as two edits, and would tie with unrelated words.
  const anagrams = list.filter((other) => sorted(other) === sorted(word));
  const nearest = nearestName(word, anagrams) ?? nearestName(word, list);
  return `"${word}" is not a code word. ${nearest ? `Did you mean "${nearest}"?` : "Ask the sender to spell it."}`;
}

function malformed(): RivuletError {
  return new RivuletError("bad-code", "A code is a number and two words, such as 412-amber-tiger.");
}
