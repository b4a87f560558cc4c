// Makes node:assert/strict report only the first difference of large values. Every test process imports this.
//
// Node's own message is a diff with a line for each byte or element, at quadratic cost: 6 s and 750 MB for two buffers of 5 kB.
import assert, { AssertionError } from "node:assert/strict";
import { syncBuiltinESMExports } from "node:module";
import { inspect, isDeepStrictEqual } from "node:util";
import { byteDifference, firstDifference } from "./byte-difference.ts";

/** Node's diff of two values with this many lines takes up to 0.25 s. */
const MAX_LINES = 1000;
/** Node cuts longer strings, and perhaps their difference. */
const MAX_CHARACTERS = 10_000;

type Comparison = (actual: unknown, expected: unknown, ...message: never[]) => void;

for (const [names, holds, explain] of [
  [["equal", "strictEqual"], Object.is, differenceOf],
  [["deepEqual", "deepStrictEqual"], isDeepStrictEqual, differenceOf],
  [["notEqual", "notStrictEqual"], (a: unknown, b: unknown) => !Object.is(a, b), sameness],
  [["notDeepEqual", "notDeepStrictEqual"], (a: unknown, b: unknown) => !isDeepStrictEqual(a, b), sameness],
] as const) {
  const original: Comparison = assert[names[0]];
  const compare = (actual: unknown, expected: unknown, ...message: never[]): void => {
    if (holds(actual, expected)) return;
    if (!isLarge(actual) && !isLarge(expected)) original(actual, expected, ...message);
    // Without the values, which the process would send to the reporter.
    const text = [...message, explain(actual, expected)].filter(Boolean).join("\n");
    throw new AssertionError({ message: text, stackStartFn: compare });
  };
  for (const name of names) Object.assign(assert, { [name]: compare });
}
syncBuiltinESMExports();

function isLarge(value: unknown): boolean {
  const seen = new Set<unknown>();
  let lines = 0;
  const exceeds = (part: unknown): boolean => {
    if (typeof part === "string" && part.length > MAX_CHARACTERS) return true;
    lines += typeof part === "string" ? part.split("\n").length : (bytesOf(part)?.length ?? 1);
    if (lines > MAX_LINES) return true;
    if (!isContainer(part) || seen.has(part)) return false;
    seen.add(part);
    return Object.values(membersOf(part)).some(exceeds);
  };
  return exceeds(value);
}

function differenceOf(actual: unknown, expected: unknown, path = "value", seen = new Set<unknown>()): string {
  const [actualBytes, expectedBytes] = [bytesOf(actual), bytesOf(expected)];
  const ofBytes = actualBytes && expectedBytes && byteDifference(actualBytes, expectedBytes);
  if (ofBytes) return `${path}: ${ofBytes}`;
  if (typeof actual === "string" && typeof expected === "string")
    return `${path}: ${textDifference(actual, expected)}`;
  if (isContainer(actual) && isContainer(expected) && !seen.has(actual)) {
    const [found, wanted] = [membersOf(actual), membersOf(expected)];
    const key = [...Object.keys(found), ...Object.keys(wanted)].find(
      (key) => key in found !== key in wanted || !isDeepStrictEqual(found[key], wanted[key]),
    );
    if (key !== undefined) {
      const member = Array.isArray(found) ? `[${key}]` : `.${key}`;
      const inner = differenceOf(found[key], wanted[key], path + member, seen.add(actual));
      return Array.isArray(found) && found.length !== wanted.length
        ? `${path}: ${found.length} elements, expected ${wanted.length}\n${inner}`
        : inner;
    }
  }
  const [found, wanted] = [brief(actual), brief(expected)];
  return `${path}: ${found}, expected ${found === wanted ? "another object" : wanted}`;
}

function textDifference(actual: string, expected: string): string {
  const at = firstDifference(actual, expected) ?? 0;
  const line = actual.slice(0, at).split("\n").length;
  const shown = (text: string) => JSON.stringify(text.slice(Math.max(0, at - 40), at + 80));
  const where = `at offset ${at}, in line ${line}`;
  return `${actual.length} characters, expected ${expected.length}; ${where}:\n+ ${shown(actual)}\n- ${shown(expected)}`;
}

function sameness(actual: unknown): string {
  return `Expected another value than ${brief(actual)}`;
}

function brief(value: unknown): string {
  const limits = { depth: 1, maxArrayLength: 8, maxStringLength: 80, breakLength: Number.POSITIVE_INFINITY };
  return inspect(value, { ...limits, compact: true }).slice(0, 400);
}

function bytesOf(value: unknown): Uint8Array | undefined {
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  return value instanceof ArrayBuffer ? new Uint8Array(value) : undefined;
}

function isContainer(value: unknown): value is object {
  return typeof value === "object" && value !== null && !bytesOf(value);
}

/** A `Map` or a `Set` counts as the array of its entries. */
function membersOf(container: object): Record<string, unknown> {
  const members: object = container instanceof Map || container instanceof Set ? [...container] : container;
  return members as Record<string, unknown>;
}
