import assert from "node:assert/strict";
import { Writable } from "node:stream";
import { test } from "node:test";
import type { Result } from "#sdk/cli/check/checklist.ts";
import { printReport, redacted } from "#sdk/cli/check/report.ts";

const RESULT: Result = {
  id: "stun",
  status: "failed",
  message: "It said \x1b]0;title\x07 and\nok \u202e more than fits on one line of a narrow terminal.",
  fix: "Open the port.",
};

/** The first thing that is written, which is the result. */
async function printed(screen: object, json = false): Promise<string> {
  let text = "";
  const stream = new Writable({
    write(chunk, _, done) {
      text ||= String(chunk);
      done();
    },
  });
  await printReport([RESULT], Object.assign(stream, screen), { json, secrets: new Set() });
  return text;
}

test("a pipe gets one line for each check, without the site's control characters", async () => {
  for (const json of [false, true]) assert.match(await printed({}, json), /^[ -~]+Open the port\S*\n$/);
  assert.equal(JSON.parse(await printed({}, true)).message, RESULT.message);
});

test("a terminal gets lines that fit, and colour only if it has any", async () => {
  for (const columns of [40, 70, 200])
    for (const line of (await printed({ isTTY: true, columns })).trimEnd().split("\n"))
      assert.ok(line.length <= columns && /^[ -~]+$/.test(line), line);
  assert.ok(
    (await printed({ isTTY: true, columns: 80, hasColors: () => true })).startsWith(
      "\x1b[1;31mfailed\x1b[0m",
    ),
  );
});

test("secrets, passwords and queries are removed, and long quotes are cut", () => {
  assert.equal(redacted("a/b+c and a%2Fb%2Bc", ["a/b+c", ""]), "… and …");
  assert.equal(
    redacted('"wss://a:b@localhost/x?token=1". Did you mean y?', []),
    '"wss://localhost/x". Did you mean y?',
  );
  assert.equal(redacted("turn:localhost?transport=tcp fails", []), "turn:localhost?transport=tcp fails");
  assert.ok(redacted("word ".repeat(9999), []).length < 1010);
});
