import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { warnOfMissingSource } from "#sdk/cli/connection-warnings.ts";
import { reportReceiving } from "#sdk/cli/get.ts";
import { refusal } from "#sdk/platform/tracker/connection.ts";
import type { ShareEvents, SharePeer, ShareProgress } from "#sdk/share/transfer/share.ts";

const PEER: SharePeer = {
  id: "0".repeat(32),
  downloadedBytes: 0,
  uploadedBytes: 0,
  downloadBytesPerSecond: 0,
  uploadBytesPerSecond: 0,
  complete: 1,
};

const PROGRESS: Omit<ShareProgress, "peers"> = {
  state: "receiving",
  totalBytes: 3,
  doneBytes: 1,
  fileDoneBytes: [1, 0, 0],
  uploadedBytes: 0,
  bytesPerSecond: 0,
  remainingMs: undefined,
  missingBytes: 0,
  tracker: "up",
  error: undefined,
};

/** Lets `reportReceiving` handle a problem, at a receiver with this many files and peers. */
async function afterProblem(error: RivuletError, files: number, peers: number) {
  const listeners = new Map<string, (event: never) => void>();
  const printed: string[] = [];
  const share = {
    files: Array.from({ length: files }, (_, at) => ({ path: `${at}`, sizeBytes: 1 })),
    progress: { ...PROGRESS, peers: new Array<SharePeer>(peers).fill(PEER) },
    on: (name: string, listener: (event: never) => void) => {
      listeners.set(name, listener);
      return () => undefined;
    },
  };
  let ended: unknown;
  const output = {
    showProgress: () => undefined,
    print: (text: string) => void printed.push(text),
    report: (_: object, text = "") => void printed.push(text),
  };
  reportReceiving(share, output).catch((error: unknown) => {
    ended = error;
  });
  (listeners.get("problem") as (event: ShareEvents["problem"]) => void)({ error });
  await new Promise(setImmediate);
  return { ended: ended === error, printed: printed.join("\n") };
}

const WRONG_PASSWORD = new RivuletError("password-wrong", "The password is wrong. Nothing was sent.");

test("a server of another protocol version ends a receiver, unless it still has a peer", async () => {
  const error = refusal({ type: "error", code: "version", message: "No." });
  assert.deepEqual(await afterProblem(error, 3, 0), { ended: true, printed: "" });
  const { ended, printed } = await afterProblem(error, 3, 1);
  assert.equal(ended, false);
  assert.match(printed, /Update the signaling server/);
});

test("a wrong password ends a receiver that has no peers and no files", async () => {
  assert.deepEqual(await afterProblem(WRONG_PASSWORD, 0, 0), { ended: true, printed: "" });
});

test("a peer's wrong password does not end a receiver that has other peers", async () => {
  for (const files of [0, 3]) {
    const { ended, printed } = await afterProblem(WRONG_PASSWORD, files, 1);
    assert.equal(ended, false);
    assert.equal(printed, "Rejected a peer with a different password.");
  }
});

test("a receiver that has files but no peers gets advice in case its own password is wrong", async () => {
  const { ended, printed } = await afterProblem(WRONG_PASSWORD, 3, 0);
  assert.equal(ended, false);
  assert.match(printed, /different password\. If yours is wrong, press Ctrl-C and try again\.$/);
});

test("a download says once that it has no source, and that it continues; a slow reader is no reason", (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const share = { progress: { ...PROGRESS, peers: [] } as ShareProgress };
  const printed: string[] = [];
  const end = warnOfMissingSource(share, { print: (text) => printed.push(text) });
  const after = (change: Partial<ShareProgress>) => {
    share.progress = { ...share.progress, ...change };
    for (let seconds = 0; seconds < 20; seconds++) t.mock.timers.tick(1000);
    return printed.splice(0).join("\n");
  };
  assert.equal(after({}), "");
  for (const state of ["waiting", "receiving"] as const) {
    assert.match(after({ state, missingBytes: 2 }), /^No connected peer has the missing 2 .*$/);
    assert.equal(after({ state: "receiving", missingBytes: 0 }), "The download continues.");
  }
  end();
});
