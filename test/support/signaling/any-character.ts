import { fc } from "../fast-check.ts";

const SURROGATES = { first: 0xd800, count: 0x800 } as const;

/** As fast-check's own unit "binary", which takes a second to list them all: any code point but half of a pair. */
export const anyCharacter = fc.integer({ min: 0, max: 0x10ffff - SURROGATES.count }).map(
  (number) => String.fromCodePoint(number < SURROGATES.first ? number : number + SURROGATES.count),
  (character) => {
    const point = typeof character === "string" ? character.codePointAt(0) : undefined;
    if (point === undefined || String.fromCodePoint(point) !== character) throw new Error("Not a character.");
    return point < SURROGATES.first ? point : point - SURROGATES.count;
  },
);
