import assert from "node:assert/strict";
import { test } from "node:test";
import { SIGNAL_ERROR_CODES } from "@rivulet/sdk/protocol";
import { type FailureCode, statusOf } from "#signaling/services/manifests/failure.ts";
import { filesMatching, read, rowsOf, sectionsOf } from "./pages.ts";

const sections = sectionsOf(read("docs/errors.md"));

test("docs/errors.md has each code of RivuletError once, with cause and fix", () => {
  const [union = ""] = /^type ErrorCode =[^;]+/m.exec(read("test/api/sdk.txt")) ?? [];
  assert.deepEqual(documented("SDK and command line"), captured(union, /"(.+)"/g));
});

test("docs/errors.md has each code of the signaling protocol once, with cause and fix", () => {
  assert.deepEqual(documented("Signaling server"), [...SIGNAL_ERROR_CODES].sort());
});

test("docs/errors.md has each code of the server's HTTP endpoints once, with status, cause and fix", () => {
  const sources = filesMatching("packages/signaling/src").map(read).join("\n");
  const responses = sources.matchAll(/status: (\d+),\s+body: \{ code: "([\w-]+)"/g);
  const codes = new Set(Array.from(responses, ([, status, code]) => `${code} ${status}`));
  assert.deepEqual(documented("HTTP endpoints"), [...codes].sort());
});

test("docs/errors.md has each code of the manifest service once, with status, cause and fix", () => {
  const codes = captured(
    read("packages/signaling/src/services/manifests/failure.ts"),
    /^ +"?([\w-]+)"?: \d{3},$/gm,
  );
  const expected = codes.map((code) => `${code} ${statusOf(code as FailureCode)}`);
  assert.deepEqual(documented("Manifest service"), expected.sort());
});

/** The codes in a section's tables, each followed by its HTTP status if it has one. */
function documented(heading: string): string[] {
  const section = sections.find((one) => one.heading === heading);
  assert.ok(section, `There is no section "${heading}".`);
  return rowsOf(section.body)
    .map((cells) => {
      assert.ok(cells.length >= 3 && !cells.includes(""), `${cells[0]} needs a cause and a fix.`);
      return cells.slice(0, -2).join(" ").replaceAll("`", "");
    })
    .sort();
}

function captured(text: string, pattern: RegExp): string[] {
  return Array.from(text.matchAll(pattern), ([, code = ""]) => code).sort();
}
