import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { formatSeconds, startProgress } from "#sdk/cli/progress.ts";

function recorded(isTTY: boolean) {
  const stream = Object.assign(new PassThrough(), { isTTY, columns: 100 });
  let text = "";
  stream.setEncoding("utf8").on("data", (part: string) => {
    text += part;
  });
  return { stream, text: () => text };
}

test("a log gets a line every 10 s until the end, and so none from a short run", async (context) => {
  context.mock.timers.enable({ apis: ["setInterval"] });
  context.mock.method(performance, "now", () => 0);
  const { stream, text } = recorded(false);
  const progress = startProgress(stream, { files: 3, totalBytes: 4096 });
  const textAfter = async (ms: number): Promise<string> => {
    context.mock.timers.tick(ms);
    await new Promise(setImmediate);
    return text();
  };
  progress.advance(1024);
  assert.equal(await textAfter(9999), "");
  const line = "Hashing 3 file(s): 1.02 kB of 4.10 kB | 4.10 kB/s | 1 s left\n";
  assert.equal(await textAfter(1), line);
  assert.equal(await textAfter(10_000), line + line);
  progress.stop();
  assert.equal(await textAfter(10_000), line + line);
});

test("a terminal gets a bar with bytes, rate and remaining time, which is removed in the end", async (context) => {
  const { env } = process;
  context.after(() => {
    process.env = env;
  });
  process.env = { ...env, TERM: "xterm", CI: "" };
  context.mock.timers.enable({ apis: ["setInterval"] });
  context.mock.method(performance, "now", () => 0);
  const { stream, text } = recorded(true);
  const progress = startProgress(stream, { files: 1, totalBytes: 4096 });
  progress.advance(1024);
  context.mock.timers.tick(250);
  progress.stop();
  progress.stop();
  await new Promise(setImmediate);
  assert.match(text(), /25% \| 1\.02 kB of 4\.10 kB \| 4\.10 kB\/s \| 1 s left/);
  assert.ok(text().endsWith("\u001b[2K"));
});

test("durations are rounded to what an estimate can tell", () => {
  const cases = [
    [0.2, "1 s"],
    [200, "3 min 20 s"],
    [7260, "2 h 1 min"],
    [9e8, "over a day"],
  ] as const;
  for (const [seconds, text] of cases) assert.equal(formatSeconds(seconds), text);
});
