// `--full` in parts. A test belongs to the first part that matches its path, so together they run each test once.
const PARTS = {
  simulator: /^test\/simulator\//,
  differential: /differential/,
  site: /^test\/e2e\/site\//,
  players: /^test\/e2e\/players\//,
  pages: /^test\/e2e\//,
  install: /^test\/install\//,
  rest: /^/,
};

export const PART_NAMES = Object.keys(PARTS);

export function partOf(file) {
  return PART_NAMES.find((name) => PARTS[name].test(file));
}
