// `--full` runs these parts in order, and `--part` one of them. A test belongs to the last part that matches its path.
const PARTS = {
  base: "test/",
  pages: "test/e2e/",
  players: "test/e2e/players/",
  site: "test/e2e/site/",
  simulator: "test/simulator/",
  install: "test/install/",
};

export const PART_NAMES = Object.keys(PARTS);

export function partOf(file) {
  return PART_NAMES.findLast((name) => file.startsWith(PARTS[name]));
}
