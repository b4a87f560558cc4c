import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { readArguments } from "#sdk/cli/command.ts";
import { getCommand } from "#sdk/cli/get.ts";
import { printedCommand, secretOptions } from "#sdk/cli/printed-command.ts";

test("a shell reads the same options from a printed command", () => {
  const options = {
    signal: "ws://[::1]/?a=1&b=2",
    out: "-Ann's $HOME *",
    relay: true,
    ice: ["stun:a", "stun:b"],
  };
  const script = `printf '%s\\n' ${printedCommand("get", "LINK", options)}`;
  const args = execFileSync("sh", ["-c", script], { encoding: "utf8" }).trimEnd().split("\n");
  assert.deepEqual({ ...readArguments(args, getCommand.options).values }, options);
});

test("credentials are named, and not printed", () => {
  const options = { password: "a", token: "b", ice: ["turn:ann:c@host", "stun:host"] };
  assert.equal(printedCommand("get", "LINK", options), "rivulet get LINK --ice stun:host");
  assert.deepEqual(secretOptions(options), ["--password", "--token", "--ice"]);
});
