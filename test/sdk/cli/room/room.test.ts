import assert from "node:assert/strict";
import { test } from "node:test";
import { newRoomLink } from "#sdk/room/link.ts";
import { runCli } from "#test/support/cli/run-cli.ts";

const ROOM = newRoomLink();
const SHARE = `E${"A".repeat(43)}`;

for (const [what, args, status, sentence] of [
  ["a share's link given to room", ["room", `/share#${SHARE}`], 1, /`rivulet get LINK`/],
  ["a room's link given to get", ["get", `/room#${ROOM}`], 1, /`rivulet room LINK`/],
  ["a room's link without a command", [`https://site.example/#${ROOM}`], 2, /`rivulet room LINK`/],
  ["a share's link cut to the length of a room's", ["get", SHARE.slice(0, 24)], 1, /cut off after 24/],
  ["a room's link that is cut off", ["room", ROOM.slice(0, 20)], 1, /copy all/i],
  ["a second link", ["room", ROOM, ROOM], 2, /pass only one link/],
  ["a link with --page", ["room", ROOM, "--page", "/room"], 2, /--page is for a new room/],
  ["a page that is no URL", ["room", "--page", "room"], 2, /--page must be an absolute URL/],
  ["a long name", ["room", "--name", "n".repeat(33)], 2, /at most 32/],
  ["a room without a signaling server", ["room"], 2, /Pass --signal URL/],
] as const)
  test(`${what} gets one line that says what to do`, async () => {
    const { stderr, ...rest } = await runCli(args);
    assert.match(stderr, sentence);
    assert.match(stderr, /^rivulet.*\n$/);
    assert.deepEqual(rest, { status, stdout: "" });
  });
