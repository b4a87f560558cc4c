import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULTS, signalingOptions } from "#signaling/config/assemble.ts";
import { printedConfig, readCommand } from "#signaling/config/command.ts";
import { OPTION_NAMES, rowOf } from "#signaling/config/options.ts";
import { read } from "#test/docs/pages.ts";
import { complains } from "../../support/signaling/bad-option.ts";

const command = (...args: string[]) =>
  readCommand({ args, env: {}, readFile: () => assert.fail("no file was named") });
const run = (...args: string[]) => {
  const given = command(...args);
  assert.equal(given.type, "run");
  return given.options;
};

test("every option has a flag of its own name, or of a shorter one, and the reference has it", () => {
  const reference = read("docs/reference/server.md");
  for (const name of OPTION_NAMES) {
    const row = rowOf(name);
    const shorter = name.replace("PerRoom", "").replace("Origins", "Origin");
    const own = name === "allowOrigins" || name === "maxMembersPerRoom" ? shorter : name;
    const flag = own.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
    assert.match(reference, new RegExp(`^- .--(no-)?${flag}[^\\w-]`, "m"));
    if (row.kind !== "number") continue;
    assert.deepEqual(run(`--${flag}`, String(row.max)), { ...DEFAULTS, [name]: row.max });
  }
});

test("flags become options", () => {
  assert.deepEqual(run(), DEFAULTS);
  const options = run("--port", "0", "--host=::1", "--max-members", "9", "--trust-proxy", "loopback");
  assert.deepEqual(
    [options.port, options.host, options.maxMembersPerRoom, options.trustProxy],
    [0, "::1", 9, ["loopback"]],
  );
});

test("a flag that is given twice counts as the last time, but a list takes all", () => {
  const flags = ["--port", "1", "--port", "2", "--allow-origin", "https://a.example,https://b.example"];
  const options = run(...flags, "--allow-origin=https://c.example", "--stun-urls", "stun:a, stun:b");
  assert.deepEqual(options.allowOrigins, ["https://a.example", "https://b.example", "https://c.example"]);
  assert.deepEqual(options.stunUrls, ["stun:a", "stun:b"]);
  assert.equal(options.port, 2);
});

test("what is on can be switched off", () => {
  assert.equal(run("--web-torrent").webTorrent, true);
  assert.equal(run("--no-web-torrent").webTorrent, false);
});

test("help and version are commands of their own, whatever else is said", () => {
  assert.deepEqual(command("--port", "1", "--help"), { type: "help" });
  assert.deepEqual(command("-h"), { type: "help" });
  for (const flag of ["--version", "-v", "-V"]) assert.deepEqual(command(flag), { type: "version" });
  for (const mistake of [["--prot", "1"], ["start"], ["--port"], ["--port", "http"]])
    assert.deepEqual(command(...mistake, "--help"), { type: "help" }, mistake.join(" "));
  assert.equal(run("--turn-secret", "-h").turnSecret, "-h");
});

test("the port is named as to other servers", () => {
  for (const args of [["-p", "9000"], ["-p9000"], ["-p=9000"]]) assert.equal(run(...args).port, 9000);
  assert.equal(run("--turn-secret", "-p=a").turnSecret, "-p=a");
});

test("a flag may have its option's whole name", () => {
  const options = run(
    "--max-members-per-room",
    "9",
    "--allow-origin",
    "https://a.example",
    "--allow-origins=https://b.example",
  );
  assert.equal(options.maxMembersPerRoom, 9);
  assert.deepEqual(options.allowOrigins, ["https://a.example", "https://b.example"]);
});

test("the options are printed as a file would have them, without the secrets", () => {
  const secret = "hunter2".repeat(6);
  const read = command("--print-config", "--token-secret", secret, "--max-rooms", "7");
  assert.equal(read.type, "print-config");
  const text = printedConfig(read.options);
  assert.ok(!text.includes(secret));
  const { tokenSecret, ...others } = JSON.parse(text);
  assert.equal(tokenSecret, "(secret)");
  assert.deepEqual(signalingOptions(others), { ...DEFAULTS, maxRooms: 7 });
});

test("a bad flag is one line that names it", () => {
  const cases: readonly (readonly [string[], RegExp])[] = [
    [["--prot", "1"], /^There is no option --prot; did you mean --port\?$/],
    [["--cert", "a.pem"], /^There is no option --cert; did you mean --tls-cert\?$/],
    [["--print"], /^There is no option --print; did you mean --print-config\?$/],
    [["--port"], /^--port needs a value: --port N\.$/],
    [["--port="], /^--port needs a value/],
    [["--config"], /^--config needs a value: --config FILE\.$/],
    [["--host", "--port"], /^--host needs a value/],
    [["--turn-secret-file"], /^--turn-secret-file needs a value: --turn-secret-file FILE\.$/],
    [["--port", "http"], /^--port must be an integer from 0 to 65535, not http\.$/],
    [["--port", "-1"], /^--port must be an integer .* not -1\.$/],
    [["--port", "1e3"], /^--port must be an integer .* not 1e3\.$/],
    [["--max-members", "0"], /^--max-members must be an integer from 1/],
    [["--allow-origin", "example"], /^--allow-origin takes origins/],
    [["--web-torrent=yes"], /^--web-torrent takes no value; to disable it, use --no-web-torrent\.$/],
    [["--no-web-torrents"], /^There is no option --no-web-torrents; did you mean --no-web-torrent\?$/],
    [["--no-port"], /^There is no option --no-port/],
    [["--tls-cert", "a.pem"], /^--tls-cert needs --tls-key too\.$/],
    [["--turn-urls", "turn:a.example"], /^--turn-urls needs --turn-secret too/],
    [["start"], /^There is no argument start/],
    [["9000"], /^There is no argument 9000; did you mean --port 9000\?$/],
    [["signal.json"], /^There is no argument signal\.json; did you mean --config signal\.json\?$/],
    [["-x", "1"], /^There is no option -x/],
    [["-p"], /^--port needs a value: --port N\.$/],
    [["-p", "http"], /^--port must be an integer/],
    [["--constructor", "1"], /^There is no option --constructor/],
  ];
  for (const [args, pattern] of cases) {
    assert.throws(() => command(...args), complains(pattern), args.join(" "));
  }
});

test("no complaint about the command line shows a secret", () => {
  const lines = [
    ["--turn-secrt", "hunter2"],
    ["--turn-secrt=hunter2"],
    ["--turn-secret", "--hunter2"],
    ["--turn-secret", "my", "hunter2"],
    ["--token-secret", "hunter2"],
    ["--redis-url", "hunter2"],
    ["--redis-url", "redis://:hunter2"],
    ["--redis-sentinel-url", "redis://:hunter2@sentinel.example"],
    ["--redis-url-file", "redis://:hunter2@redis.example"],
    ["--redis-prefix", `redis://:hunter2${"x".repeat(100)}@redis.example`],
    ["--token-jwks", "https://user:hunter2@login.example/keys"],
    ["redis://:hunter2@redis.example"],
  ];
  for (const args of lines) {
    assert.throws(() => command(...args), complains(/^((?!hunter2).)*$/), args.join(" "));
  }
});
