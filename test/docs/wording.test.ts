import assert from "node:assert/strict";
import { test } from "node:test";
import { filesMatching, read } from "./pages.ts";

const PAGES = filesMatching("*.md").filter((page) => page !== "CHANGELOG.md");

/** A page's name for each of its lines that matches. A command that continues on the next line counts as one. */
function placesOf(pattern: RegExp): string[] {
  return PAGES.flatMap((page) =>
    read(page)
      .split(/(?<!\\)\n/)
      .filter((line) => pattern.test(line))
      .map(() => page),
  );
}

test("the server's production command stands in three places at most", () => {
  const places = placesOf(/rivulet-signal (?=[^`]*--allow-origin)(?=[^`]*--trust-proxy)/);
  assert.ok(places.includes("docs/server.md"));
  assert.ok(places.length <= 3, `Link to docs/server.md#install instead: ${places.join(", ")}`);
});

test("one table explains the flags of that command", () => {
  assert.deepEqual(placesOf(/^\| `--allow-origin` /), ["docs/server.md"]);
});

test("no page copies Rivulet's scripts by a path that only one kind of install has", () => {
  assert.deepEqual(placesOf(/node_modules\/(@rivulet\/sdk|rivulet)\/\S*dist/), []);
});

test("one guide has each of the snippets that several need", () => {
  for (const snippet of [/new SignJWT\(/, /^caddy reverse-proxy /, /testsrc2.* -t \d/]) {
    const guides = placesOf(snippet).filter((page) => page.startsWith("docs/"));
    assert.equal(new Set(guides).size, 1, `Link to one page that has ${snippet}: ${guides.join(", ")}`);
  }
});
