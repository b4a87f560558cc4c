import assert from "node:assert/strict";
import { appendFileSync, chmodSync, mkdirSync, renameSync, rmSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { MIN_PIECE_BYTES } from "#sdk/content/limits.ts";
import { listFiles } from "#sdk/platform/node/list-files.ts";
import { playlist, segment, stage } from "../../../support/cli/watch-stage.ts";

/** A signal that never aborts. It calls `act` when it is checked after the first piece. */
function atFirstPiece(act: () => void): AbortSignal {
  let isFirst = true;
  const { signal } = new AbortController();
  signal.throwIfAborted = () => {
    if (isFirst) act();
    isFirst = false;
  };
  return signal;
}

test("a file that disappears before or while it is read is skipped", async (context) => {
  const files = { "0.ts": new Uint8Array(3 * MIN_PIECE_BYTES), "1.ts": "x", "2.ts": "y" };
  const live = stage(context, { files: { ...files, "index.m3u8": playlist(Object.keys(files)) } });
  const vanish = atFirstPiece(() => {
    live.remove("0.ts");
    live.remove("1.ts");
  });
  assert.deepEqual(await live.look(10, vanish), ["2.ts"]);
  assert.deepEqual(await live.look(), ["2.ts"]);
  assert.deepEqual(live.reported, []);
});

test("a file that grows while it is read is listed once it is complete", async (context) => {
  const files = { "0.ts": new Uint8Array(3 * MIN_PIECE_BYTES), "index.m3u8": playlist(["0.ts"]) };
  const live = stage(context, { files });
  const grow = atFirstPiece(() => appendFileSync(join(live.directory, "0.ts"), "more"));
  assert.deepEqual(await live.look(10, grow), []);
  assert.deepEqual(await live.look(), ["0.ts"]);
  assert.equal(live.manifest().resources[0]?.sizeBytes, 3 * MIN_PIECE_BYTES + 4);
  assert.deepEqual(live.reported, []);
});

test("a folder can be listed while files disappear from it", async (context) => {
  const { directory } = stage(context, { files: { "stays.ts": segment(0) } });
  let isOver = false;
  const churn = async (name: string): Promise<void> => {
    while (!isOver) {
      await writeFile(join(directory, name), "x");
      await rm(join(directory, name));
    }
  };
  const churning = ["a.ts", "b.ts", "c.ts"].map(churn);
  try {
    for (let round = 0; round < 300; round++) {
      const { files } = await listFiles({ directory, skipVanished: true });
      assert.ok(files.some(({ path }) => path === "stays.ts"));
    }
  } finally {
    isOver = true;
    await Promise.all(churning);
  }
});

test("an unreadable file is reported once, and listed when it becomes readable", async (context) => {
  const files = { "0.ts": segment(0), "1.ts": segment(1), "index.m3u8": playlist(["0.ts", "1.ts"]) };
  const live = stage(context, { files });
  chmodSync(live.directory, 0o777);
  chmodSync(join(live.directory, "0.ts"), 0);
  // The superuser may read everything, so the test becomes another user for a while.
  const isSuperuser = process.geteuid?.() === 0;
  if (isSuperuser) process.seteuid?.(65_534);
  try {
    assert.deepEqual(await live.look(), ["1.ts"]);
    assert.deepEqual(await live.look(), ["1.ts"]);
  } finally {
    if (isSuperuser) process.seteuid?.(0);
  }
  assert.equal(live.reported.length, 1, live.reported.join("\n"));
  assert.match(live.reported[0] ?? "", /"0\.ts" cannot be read \(EACCES/);
  chmodSync(join(live.directory, "0.ts"), 0o644);
  assert.deepEqual((await live.look()).sort(), ["0.ts", "1.ts"]);
});

test("a manifest that cannot be written is reported once each time, and written when possible", async (context) => {
  const live = stage(context, { files: { "0.ts": segment(0), "index.m3u8": playlist(["0.ts"]) } });
  await live.look();
  for (let time = 1; time <= 2; time++) {
    live.remove("rivulet.json");
    mkdirSync(live.output);
    live.put("0.ts", segment(time));
    await assert.rejects(live.settle(), /EISDIR/, "the stage's own reading");
    await assert.rejects(live.settle(), /EISDIR/);
    assert.equal(live.reported.length, time, live.reported.join("\n"));
    assert.match(live.reported[time - 1] ?? "", /rivulet\.json" cannot be written .* Retrying/);
    rmSync(live.output, { recursive: true });
    assert.deepEqual(await live.settle(), ["0.ts"]);
  }
});

test("a missing folder is reported once each time, and watched again when it is back", async (context) => {
  const live = stage(context, { files: { "0.ts": segment(0), "index.m3u8": playlist(["0.ts"]) } });
  await live.look();
  const before = live.text();
  for (let time = 1; time <= 2; time++) {
    renameSync(live.directory, `${live.directory}-away`);
    context.after(() => rmSync(`${live.directory}-away`, { recursive: true, force: true }));
    await assert.rejects(live.look(), /ENOENT/, "the stage's own reading");
    await assert.rejects(live.look(), /ENOENT/);
    assert.equal(live.reported.length, time, live.reported.join("\n"));
    assert.match(live.reported[time - 1] ?? "", /no readable folder .* Retrying/);
    renameSync(`${live.directory}-away`, live.directory);
    assert.deepEqual(await live.look(), ["0.ts"]);
  }
  assert.equal(live.text(), before);
});
