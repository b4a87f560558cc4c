/**
 * `npm test -- --full` has the long repetitions: many seeds, large worlds, large files. Without it there is one case of
 * each kind. What only --full has must repeat a check at length, never be the only one of something,
 * unless it needs the registry, as test/install does.
 */
export const isFull = process.env.RIVULET_TEST_FULL === "1";

/** All cases with `--full`, otherwise the first `usual` of them. */
export function casesOf<Case>(all: readonly Case[], usual = 1): readonly Case[] {
  return isFull ? all : all.slice(0, usual);
}
