import assert from "node:assert/strict";
import { test } from "node:test";
import { refusal } from "#sdk/platform/tracker/connection.ts";
import { versionMismatch } from "#sdk/protocol/signaling/version.ts";

const shown = (code: string, message: string) => refusal({ type: "error", code, message }).message;

test("a client that a server of version 1 refuses says to update the server", () => {
  assert.match(
    shown("version", "This server supports protocol version 1, not 2."),
    /not 2\. Update the signaling server\.$/,
  );
});

test("a later server's advice is shown unchanged, and other refusals get none", () => {
  const advice = versionMismatch({ server: 3, client: 2 });
  assert.equal(shown("version", advice), `The signaling server refused (version): ${advice}`);
  assert.doesNotMatch(shown("bad-secret", "No."), /Update/);
});
