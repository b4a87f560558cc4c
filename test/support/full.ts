import { type TestContext, type TestOptions, test } from "node:test";

/**
 * `npm test -- --full` adds long and repeated scenarios: many seeds, large swarms and files, real timeouts. Every feature
 * keeps a test without it. A file that has only such tests is named `*.full.test.ts`, so that it is not loaded and its
 * programs are not installed.
 */
export const isFull = process.env.RIVULET_TEST_FULL === "1";

/** All cases with `--full`, otherwise the first `usual` of them. */
export function casesOf<Case>(all: readonly Case[], usual = 1): readonly Case[] {
  return isFull ? all : all.slice(0, usual);
}

type Run = (t: TestContext) => void | Promise<void>;

/** Declares a test that exists only with `--full`. */
export function fullTest(name: string, options: TestOptions, run: Run): void;
export function fullTest(name: string, run: Run): void;
export function fullTest(name: string, ...rest: [run: Run] | [options: TestOptions, run: Run]): void {
  const [options, run] = rest.length === 1 ? [{}, rest[0]] : rest;
  if (isFull) test(name, options, run);
}
