import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { startSignalingServer } from "#signaling/index.ts";
import { startCommand } from "#test/support/cli/start-command.ts";
import { fullTest } from "#test/support/full.ts";
import { SILENT_LOGGER } from "#test/support/signaling/silent-logger.ts";
import { plant, runCli, startCli } from "../../support/cli/run-cli.ts";
import { freePort } from "../../support/free-port.ts";
import { startTestOrigin } from "../../support/test-origin.ts";

const TOKEN = `EA${"A".repeat(42)}`;
const SIGNAL = ["--signal", "ws://127.0.0.1:9"];

test("--help of each command begins with its usage", async () => {
  for (const [command, call] of [
    ["send", "rivulet send FILE"],
    ["get", "rivulet get LINK"],
    ["seed", "rivulet seed DIR --manifest FILE"],
  ] as const) {
    const { status, stdout } = await runCli([command, "--help"]);
    assert.equal(status, 0);
    assert.ok(stdout.startsWith(`Usage: ${call}`), stdout);
    assert.ok(
      stdout.split("\n").every((line) => line.length <= 125),
      "a line is too long",
    );
  }
});

const MISTAKES: readonly (readonly [args: readonly string[], message: RegExp, status?: number])[] = [
  [["send"], /Missing file or folder/],
  [["send", "package.json"], /Missing signaling server\. Pass --signal/],
  [["send", "package.json", "--signal", "http://x/"], /--signal must be a ws: or wss: URL/],
  [["send", "package.json", "--page", "here", ...SIGNAL], /--page must be an absolute URL/],
  [["send", "package.json", "--upload-rate", "7", ...SIGNAL], /--upload-rate must be an integer of at least/],
  [["send", "package.json", "--ice", "stun.example", ...SIGNAL], /--ice must be a URL such as/],
  [["send", "no/such/file", ...SIGNAL], /no readable file or folder "no\/such\/file"/, 1],
  [["send", "-", "package.json", ...SIGNAL], /Send - \(standard input\) by itself/],
  [["send", "package.json", "--name", "a", ...SIGNAL], /--name is for standard input/],
  [["send", "-", "--name", "a/b", ...SIGNAL], /--name must be a file name without a folder/],
  [["send", "-", "--name", "..", ...SIGNAL], /--name must be a file name without a folder/],
  [["get", TOKEN, "--stdout", "--out", "a", ...SIGNAL], /--stdout and --out are mutually exclusive/],
  [["get", TOKEN, "--stdout", "--seed", ...SIGNAL], /--stdout keeps nothing to seed/],
  [["get"], /Missing link/],
  [["get", TOKEN, "another"], /Unexpected argument "another"/],
  [["get", "https://share.example/#tooshort", ...SIGNAL], /link was cut off after 8 of the 44/, 1],
  [["get", TOKEN], /Missing signaling server/],
  [["get", `file:///tmp/page.html#${TOKEN}`], /must be an http: or https: URL/],
  [["seed"], /Missing folder/],
  [["seed", "docs"], /Missing manifest/],
  [["seed", "docs", "--manifest", "x.json"], /Missing signaling server/],
  [["seed", "docs", "--manifest", "no/such.json", ...SIGNAL], /manifest no\/such\.json cannot be read/, 1],
];

test("wrong arguments give one line with advice, before anything starts", async () => {
  const ended = await Promise.all(MISTAKES.map(async ([args]) => [args, await runCli(args)] as const));
  for (const [index, [args, { status, stdout, stderr }]] of ended.entries()) {
    const [, message, expected = 2] = MISTAKES[index] as (typeof MISTAKES)[number];
    assert.match(stderr, message);
    assert.match(stderr, /^rivulet[^\n]*\n$/);
    assert.deepEqual([status, stdout], [expected, ""], args.join(" "));
  }
});

test("when the link's page names no signaling server, the error says what to do", async (context) => {
  const text = (what: string) => new TextEncoder().encode(what);
  const files = new Map([
    ["/none/share.json", text("{}")],
    ["/odd/share.json", text('{"signal":"http://x/"}')],
    ["/broken/share.json", text("<html>")],
  ]);
  const origin = await startTestOrigin({ files });
  context.after(() => origin.close());
  for (const [page, why] of [
    ["none", /has no valid `signal` URL/],
    ["odd", /has no valid `signal` URL/],
    ["broken", /has no valid `signal` URL/],
    ["missing", /returned HTTP 404/],
  ] as const) {
    const { status, stderr } = await runCli(["get", `${origin.url}/${page}/#${TOKEN}`]);
    assert.equal(status, 1);
    assert.match(stderr, why);
    assert.match(stderr, /Pass --signal URL/);
  }
});

async function signalingServer(context: TestContext): Promise<string[]> {
  const server = await startSignalingServer({ port: 0 }, { logger: SILENT_LOGGER });
  context.after(() => server.close());
  return ["--signal", server.url];
}

fullTest("a receiver without a sender says what it waits for, and can be stopped", async (context) => {
  const signal = await signalingServer(context);
  const receiver = startCommand(context, ["get", TOKEN, "--out", plant(context), ...signal]);
  await receiver.said(/No peer with these files is online/);
  const { status, stderr } = await receiver.stop("SIGINT");
  assert.equal(status, 130);
  assert.match(stderr, /Stopped\. Run the same command to resume/);
});

fullTest(
  "sender and receiver report an unreachable signaling server, and when it is back",
  async (context) => {
    const port = await freePort();
    const signal = ["--signal", `ws://127.0.0.1:${port}/`];
    const ends = [
      startCli(context, ["send", "package.json", ...signal]),
      startCli(context, ["get", TOKEN, "--out", plant(context), ...signal]),
    ];
    const words = /ws:\/\/127\.0\.0\.1:\d+\/ cannot be reached: the connection was refused, .* Retrying/;
    await Promise.all(ends.map((end) => end.said(words)));
    const server = await startSignalingServer({ port }, { logger: SILENT_LOGGER });
    context.after(() => server.close());
    await Promise.all(ends.map((end) => end.said(/Connected to the signaling server/)));
    for (const { status, stderr } of await Promise.all(ends.map((end) => end.stop("SIGINT")))) {
      assert.equal(status, 130);
      assert.doesNotMatch(stderr, /No peer with these files/);
    }
  },
);

test("--relay without a relay is reported immediately", async (context) => {
  const signal = await signalingServer(context);
  for (const call of [
    ["send", "package.json"],
    ["get", TOKEN, "--out", plant(context)],
  ])
    await startCommand(context, [...call, "--relay", ...signal]).said(/--relay needs a TURN server/);
});

test("--json also reports a failure as an event", async () => {
  const { status, stdout } = await runCli(["get", "#short", "--json", ...SIGNAL]);
  assert.equal(status, 1);
  const { type, code } = JSON.parse(stdout);
  assert.deepEqual([type, code], ["error", "bad-link"]);
});
