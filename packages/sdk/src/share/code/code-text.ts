import { attempt } from "../../base/attempt.ts";
import { lastOf } from "../../base/compat.ts";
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

/** @throws RivuletError `bad-code`. */
export function readCode(text: string): Code {
  const list = codeWords();
  const phrases = phrasesIn(text);
  const [code, ...others] = phrases.flatMap((phrase) => codeAtStart(phrase, list) ?? []);
  if (code) {
    if (others.every((other) => writeCode(other) === writeCode(code))) return code;
    throw new RivuletError("bad-code", "This text has several codes. Enter only the latest one.");
  }
  const meant =
    phrases.find(({ words }) => words.slice(0, 2).some((word) => list.includes(word))) ??
    phrases.find(({ words }) => words.length === 2);
  const typed = meant?.words.slice(0, 2) ?? [];
  const complaints = typed.filter((word) => !list.includes(word)).map((word) => unknownWord(word, list));
  if (typed.length < 2 || complaints.length === 0) throw malformed();
  throw new RivuletError("bad-code", [...new Set(complaints)].join(" "));
}

/**
 * Checks a typed code without using it up, and returns it as `412-amber-tiger`. Case, blanks, punctuation and
 * surrounding words do not matter.
 * @throws RivuletError `bad-code`, which names the nearest word to one that is not in the list.
 */
export function readShareCode(text: string): string {
  return writeCode(readCode(text));
}

/** For text that is not a link: whether it was meant as a code. */
export function resemblesCode(text: string): boolean {
  if (attempt(() => readCode(text))) return true;
  const parts = /#|^\S*\//.test(text) ? [] : partsOf(text);
  return /^\d/.test(parts[0] ?? "") || codeWords().some((word) => parts.includes(word));
}

function codeAtStart({ number, words }: Code, list: readonly string[]): Code | undefined {
  // Any two of them may be meant, and a wrong guess ends the code.
  if (words.length === 3 && words.every((word) => list.includes(word))) return undefined;
  // A keyboard may have split a word, or the blank between the two may be missing.
  let letters = "";
  for (const part of words) {
    letters += part;
    const first = list.find((word) => letters.startsWith(word));
    const second = letters.slice(first?.length);
    if (first && list.includes(second)) return { number, words: [first, second] };
  }
  return undefined;
}

/** Each possible number, with all words up to the next number. */
function phrasesIn(text: string): Code[] {
  const phrases: { number: number; words: string[] }[] = [];
  for (const part of partsOf(text)) {
    if (/^\d/.test(part)) phrases.push({ number: Number(part.replace(/\D/g, "")), words: [] });
    else lastOf(phrases)?.words.push(part);
  }
  return phrases.filter(({ number }) => number >= 1 && number <= MAX_CODE_NUMBER);
}

/** More than all that `rivulet send` prints. */
const MAX_TEXT_LENGTH = 2000;
/** A URL with its option (`signal` is a code word), and the time of a chat message. */
const URLS_AND_TIMES = /(?:\s\p{Pd}+\w+[ =]['"]?)?[a-z]+:\/\/\S*|\d+(?::\d+)+/gu;
/** A code in its printed form does not continue an earlier number. */
const BEFORE_PRINTED_CODE = / (?=\d{3,}-[a-z]+-[a-z])/g;
const DIGIT_NAMES = ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
/** Only at the start: "four hundred and two" must not become 2, which is somebody else's code. */
const SPELLED_DIGITS = new RegExp(`^(?:\\W*(?:${DIGIT_NAMES.join("|")})\\b)+`);

/** The words, and the numbers with the separators between their digits. */
function partsOf(text: string): string[] {
  if (typeof text !== "string" || text.length > MAX_TEXT_LENGTH) return [];
  const plain = text
    .normalize("NFKD")
    .toLowerCase()
    .replace(/[\p{M}\p{Cf}]/gu, "")
    .replace(/\p{Nd}/gu, asciiDigit)
    .replace(/\b(?:dash|hyphen)\b/g, "-")
    .replace(SPELLED_DIGITS, (names) => names.replace(/\w+/g, (name) => `${DIGIT_NAMES.indexOf(name)}`))
    .replace(URLS_AND_TIMES, "\n")
    .replace(BEFORE_PRINTED_CODE, "\n");
  return plain.match(/\d+(?:[^\p{L}\d\n:)\]]+\d+)*|\p{L}+/gu) ?? [];
}

/** Unicode has each script's digits in a row, from zero to nine. */
function asciiDigit(digit: string): string {
  const point = digit.codePointAt(0) as number;
  let before = 0;
  while (/\p{Nd}/u.test(String.fromCodePoint(point - before - 1))) before++;
  return `${before % 10}`;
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
