import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { closeSync, existsSync, openSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import { test } from "node:test";
import { parseManifest } from "#sdk/content/manifest.ts";
import { plant, runCli, runProgram } from "../../support/cli/run-cli.ts";

test("--help and --version print to standard output, and the process returns the exit code", async () => {
  assert.equal((await runProgram(["manifset"])).status, 2);
  const help = await runProgram(["--help"]);
  assert.equal(help.status, 0);
  assert.match(help.stdout, /Usage: rivulet COMMAND/);
  const ofCommand = await runCli(["manifest", "--help"]);
  assert.match(ofCommand.stdout, /Usage: rivulet manifest DIR/);
  const version = await runCli(["--version"]);
  assert.equal(version.stdout, `${JSON.parse(readFileSync("packages/sdk/package.json", "utf8")).version}\n`);
});

test("each command's help lists --help once", async () => {
  for (const name of ["copy", "prepare", "check", "manifest", "send", "get", "room", "seed"])
    assert.equal((await runCli([name, "--help"])).stdout.match(/^ {2}--help /gm)?.length, 1, name);
});

const MISTAKES: readonly (readonly [args: readonly string[], message: RegExp])[] = [
  [[], /Missing command/],
  [["manifset", "."], /Unknown command manifset\. Did you mean manifest\?/],
  [["help", "manifset"], /Unknown command manifset\. Did you mean manifest\?/],
  [["manifset", "--help"], /Unknown command manifset\. Did you mean manifest\?/],
  [["--versoin"], /Unknown option --versoin\. Did you mean --version\?/],
  [["manifest"], /Missing folder/],
  [["manifest", "a", "b"], /Unexpected argument "b"/],
  [["manifest", ".", "--bsae", "https://x/"], /Unknown option --bsae\. Did you mean --base\?/],
  [["manifest", ".", "--frobnicate"], /Unknown option --frobnicate\. --help/],
  [["--signal", "ws://x/", "seed", "."], /Put options after the command: rivulet seed --signal/],
  [["https://share.example/#EAAA"], /run `rivulet get LINK`/],
  [["man", "."], /Unknown command man\. Did you mean manifest\?/],
  [["manifest", ".", "--ex", "*.map"], /Unknown option --ex\. Did you mean --exclude\?/],
  [["manifest", ".", "-out", "m.json"], /Unknown option -out\. Did you mean --out\?/],
  [["send", ".", "--passwrd=hunter2"], /Unknown option --passwrd\. Did you mean --password\?/],
  [["manifest", ".", "--out"], /--out needs a value/],
  [["manifest", ".", "--out="], /--out needs a value/],
  [["manifest", ".", "--out", "--base", "https://x/"], /--out needs a value/],
  [["manifest", ".", "--base", "/photos/"], /--base must be an absolute URL/],
  [["manifest", ".", "--base", "ftp://example/"], /--base must be an absolute URL/],
  [["manifest", ".", "--base", "https://example/?a=b"], /neither a query nor a fragment/],
  [["manifest", ".", "--base", "https://me:secret@example/"], /must not contain a password/],
  [["manifest", ".", "--out", "no/such/folder/m.json"], /folder "no\/such\/folder" does not exist/],
  [["manifest", ".", "--out", "/dev/null"], /not a regular file/],
];

test("wrong arguments give one line with advice, and exit code 2", async () => {
  for (const [args, message] of MISTAKES) {
    const { status, stdout, stderr } = await runCli(args);
    assert.match(stderr, message);
    assert.match(stderr, /^rivulet[^\n]*\n$/);
    assert.deepEqual([status, stdout], [2, ""], args.join(" "));
  }
});

test("a missing folder, or a file in place of one, gives exit code 1", async (context) => {
  const folder = plant(context, { "a.txt": "a" });
  for (const [directory, message] of [
    [join(folder, "missing"), /There is no readable folder/],
    [join(folder, "a.txt"), /is a file\. Pass the folder/],
  ] as const) {
    const { status, stderr } = await runCli(["manifest", directory]);
    assert.equal(status, 1);
    assert.match(stderr, message);
  }
});

test("--out writes the complete manifest, does not list it the next time, and leaves no draft", async (context) => {
  const folder = plant(context, { "a.txt": "a", "b/c.txt": "c" });
  const out = join(folder, "rivulet.json");
  const runs = [];
  for (let i = 0; i < 2; i++) {
    const { status, stdout, stderr } = await runCli([
      "manifest",
      folder,
      "--out",
      out,
      "--base",
      "https://x.example/y",
      // The cache takes only files that are older than a tick of the clock, which these may or may not be.
      "--no-cache",
    ]);
    assert.deepEqual([status, stdout], [0, ""], stderr);
    assert.match(stderr, /^2 file\(s\), 2 B, 2 piece\(s\): manifest of .* in .*rivulet\.json\.\n$/);
    runs.push(readFileSync(out, "utf8"));
  }
  assert.equal(runs[0], runs[1]);
  const manifest = parseManifest(runs[0] as string);
  assert.equal(manifest.base, "https://x.example/y/");
  assert.deepEqual(
    manifest.resources.map(({ path }) => path),
    ["a.txt", "b/c.txt"],
  );
  assert.deepEqual(readdirSync(folder).sort(), ["a.txt", "b", "rivulet.json"]);
});

test("a failed run keeps the earlier manifest", async (context) => {
  const folder = plant(context, { "m.json": "the old one" });
  const { status } = await runCli(["manifest", join(folder, "missing"), "--out", join(folder, "m.json")]);
  assert.equal(status, 1);
  assert.equal(readFileSync(join(folder, "m.json"), "utf8"), "the old one");
  assert.ok(!existsSync(join(folder, "missing")));
});

test("files that were left out are summed up, and --include lists them", async (context) => {
  const names = [
    ".env",
    "a.txt",
    "b.key",
    "c.bak",
    "d.bak",
    "e.bak",
    "f.bak",
    "g.js.map",
    "h/i.js.map",
    "j~",
  ];
  const folder = plant(context, Object.fromEntries(names.map((name) => [name, name])));
  const { stdout, stderr } = await runCli(["manifest", folder, "--include", "f.bak", "--include", ".e*"]);
  assert.deepEqual(
    parseManifest(stdout).resources.map(({ path }) => path),
    [".env", "a.txt", "f.bak"],
  );
  assert.match(
    stderr,
    / Excluded as private: b\.key, j~, g\.js\.map, h\/i\.js\.map, 3 \*\.bak; --include lists them\.\n$/,
  );
  const all = await runCli(["manifest", folder]);
  assert.match(all.stderr, /: \.env, b\.key, j~, g\.js\.map, h\/i\.js\.map and 1 more; --include/);
});

test("the file that the shell redirects the manifest to is not listed", async (context) => {
  const folder = plant(context, { "a.txt": "a" });
  const output = openSync(join(folder, "manifest.json"), "w");
  const program = spawnSync(process.execPath, ["packages/sdk/dist/cli.js", "manifest", folder], {
    stdio: ["ignore", output, "pipe"],
  });
  closeSync(output);
  assert.equal(program.status, 0, String(program.stderr));
  const manifest = parseManifest(readFileSync(join(folder, "manifest.json"), "utf8"));
  assert.deepEqual(
    manifest.resources.map(({ path }) => path),
    ["a.txt"],
  );
});

test("a glob that begins with the folder is relative to it", async (context) => {
  const folder = plant(context, { "a.txt": "a", "b/c.txt": "c", "b/d.txt": "d", ".e": "e" });
  const near = relative(process.cwd(), folder);
  for (const [directory, begin] of [
    [folder, folder],
    [near, near],
    [`./${near}/`, near],
    [near, `./${near}`],
    [near, folder],
    [near, "."],
    [near, ""],
  ]) {
    const globs = ["--exclude", `${begin}/b/c.*`, "--include", `${begin}/.e`];
    const { stdout } = await runCli(["manifest", directory ?? "", ...globs]);
    const paths = parseManifest(stdout).resources.map(({ path }) => path);
    assert.deepEqual(paths, [".e", "a.txt", "b/d.txt"], `${directory} ${begin}`);
  }
});

test("--exclude can be repeated", async (context) => {
  const folder = plant(context, { "a.txt": "a", "a.map": "m", "src/b.txt": "b", "x/c.map": "c" });
  const { stdout } = await runCli(["manifest", folder, "--exclude", "*.map", "--exclude", "src"]);
  assert.deepEqual(
    parseManifest(stdout).resources.map(({ path }) => path),
    ["a.txt"],
  );
});

test("a manifest that PowerShell wrote in UTF-16 is refused with the cause", async (context) => {
  const { stdout } = await runCli(["manifest", plant(context, { "a.txt": "a" })]);
  const folder = plant(context, { "m.json": Buffer.from(`\ufeff${stdout}`, "utf16le") });
  const manifest = join(folder, "m.json");
  const call = ["seed", folder, "--manifest", manifest, "--signal", "ws://127.0.0.1:9"];
  const { status, stderr } = await runCli(call);
  assert.match(stderr, /m\.json is UTF-16, which PowerShell's > writes.* --out FILE`\.\n$/);
  assert.equal(status, 1);
});
