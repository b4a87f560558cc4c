import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { cp, mkdir, mkdtemp, readdir, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { promisify } from "node:util";
import ts from "@typescript/typescript6";
import { fullTest } from "#test/support/full.ts";
import { root } from "../../scripts/root.ts";

/*
 * Uses the two packages, as `npm run build` made them, like somebody who installed them from the registry: only what
 * `files` names is there, no source, no condition `rivulet-source`.
 */

const run = promisify(execFile);
let home: string;

/** What the two packages and the consumer need of others. */
const SERVER_PARTS = [
  "ws",
  "aws4fetch",
  "ipaddr.js",
  "jose",
  "jsonc-parser",
  "lru-cache",
  "pino",
  "prom-client",
  "redis",
  "saxes",
];
const USED = [
  ...SERVER_PARTS,
  "@noble/curves",
  "@noble/hashes",
  "hls.js",
  "cli-progress",
  "parse5",
  "simple-peer",
  "@types/node",
];

before(async () => {
  home = await mkdtemp(join(tmpdir(), "rivulet-consumer-"));
  for (const name of ["sdk", "signaling"])
    for (const part of ["package.json", "dist"])
      await cp(join(root, "packages", name, part), join(packageFolder(name), part), { recursive: true });
  for (const scope of ["@noble", "@types"]) await mkdir(join(home, "node_modules", scope));
  for (const name of USED) {
    await symlink(join(root, "node_modules", name), join(home, "node_modules", name));
  }
  await writeFile(join(home, "package.json"), JSON.stringify({ type: "module" }));
  await writeFile(join(home, "consumer.ts"), CONSUMER);
});

after(() => rm(home, { recursive: true }));

const CONSUMER = `
  import { Rivulet } from "@rivulet/sdk";
  import { rivuletHls } from "@rivulet/sdk/hls";
  import { parsePeerId, RivuletError, type PeerId } from "@rivulet/sdk/protocol";
  import { formatManifest, type Resource } from "@rivulet/sdk/content";
  import { startSignalingServer } from "@rivulet/signaling";

  export const text: (resources: readonly Resource[]) => string = (resources) =>
    formatManifest({ base: undefined, resources });
  export const peer: PeerId = parsePeerId("00".repeat(16));
  export const code: RivuletError["code"] = "bad-option";
  export const things = [Rivulet, rivuletHls];
  export const port: Promise<number> = startSignalingServer({ port: 0 }).then((server) => server.port);
  startSignalingServer({}, { peerOfSecret: parsePeerId });
  // The declarations say what they mean, rather than \`any\`.
  // @ts-expect-error
  export const wrongPeer: PeerId = 7;
  // @ts-expect-error
  startSignalingServer({ port: "0" });
  // @ts-expect-error
  new Rivulet({ signal: 7 });
`;

// Whatever "nodenext" resolves "bundler" does too.
fullTest("a TypeScript user with moduleResolution nodenext gets the types", async () => {
  const flags = "--strict --noEmit --module nodenext --target es2022 --lib es2022,dom --types node";
  const command = [join(root, "node_modules/typescript/bin/tsc"), ...flags.split(" "), "consumer.ts"];
  await run(process.execPath, command, { cwd: home }).catch(({ stdout }) => assert.fail(stdout));
});

test("the declarations import only each other, and hls.js where a user imports it too", async () => {
  const foreign: string[] = [];
  for (const name of ["sdk", "signaling"]) {
    const folder = join(packageFolder(name), "dist/types");
    for (const file of await readdir(folder, { recursive: true })) {
      if (!file.endsWith(".d.ts")) continue;
      const found = ts.preProcessFile(await readFile(join(folder, file), "utf8"));
      for (const { fileName } of [...found.importedFiles, ...found.typeReferenceDirectives])
        if (!/^\..*\.js$/.test(fileName)) foreign.push(`${name}/${file}: ${fileName}`);
    }
  }
  assert.deepEqual(foreign, ["sdk/hls.d.ts: hls.js"]);
});

test("the modules share one error class, and the server starts", async () => {
  const program = `
    import * as sdk from "@rivulet/sdk";
    import { RivuletError } from "@rivulet/sdk/protocol";
    import { startSignalingServer } from "@rivulet/signaling";
    const wrong = new sdk.Rivulet({ signl: "" });
    await wrong.ready.catch((error) => console.log(error instanceof RivuletError, error.code));
    try { await startSignalingServer({ prt: 1 }); } catch (error) { console.log(error instanceof RivuletError); }
    const server = await startSignalingServer({ port: 0 });
    await server.close();
    console.log("closed");`;
  const { stdout } = await run(process.execPath, ["--input-type=module", "--eval", program], { cwd: home });
  assert.equal(stdout, "true bad-option\ntrue\nclosed\n");
});

test("the installed server has its status page", async () => {
  const program = `
    import { startSignalingServer } from "@rivulet/signaling";
    const server = await startSignalingServer({ port: 0 });
    const response = await fetch("http://127.0.0.1:" + server.port + "/status");
    console.log(response.status, await response.text());
    await server.close();`;
  const { stdout } = await run(process.execPath, ["--input-type=module", "--eval", program], { cwd: home });
  assert.match(stdout, /^200 <!doctype html>.*<script type="module">/s);
});

test("importing rooms and calls on a server prints nothing, starts nothing and leaves no global", async () => {
  const program = `
    import assert from "node:assert/strict";
    import { createHook } from "node:async_hooks";
    const globals = Reflect.ownKeys(globalThis);
    const started = [];
    createHook({ init: (_, type) => /^(PROMISE|FS|FILE)/.test(type) || started.push(type) }).enable();
    const room = await import("@rivulet/sdk/room");
    await import("@rivulet/sdk/call");
    assert.deepEqual(started, []);
    assert.deepEqual(Reflect.ownKeys(globalThis), globals);
    const join = () => room.joinRoom(room.newRoomLink(), { signal: "ws://127.0.0.1:0" });
    assert.throws(join, { code: "unsupported-browser" });`;
  const output = await run(process.execPath, ["--input-type=module", "--eval", program], { cwd: home });
  assert.deepEqual(output, { stdout: "", stderr: "" });
});

test("room-node has the exports of room, and says what to install when WebRTC is missing", async () => {
  const program = `
    import assert from "node:assert/strict";
    import * as page from "@rivulet/sdk/room";
    import * as node from "@rivulet/sdk/room-node";
    assert.deepEqual(Object.keys(node), [...Object.keys(page), "loadMemberKey"].sort());
    const room = node.joinRoom(node.newRoomLink(), { signal: "ws://127.0.0.1:0" });
    await room.ready.catch((error) => console.log(error instanceof page.RivuletError, error.message));`;
  const { stdout } = await run(process.execPath, ["--input-type=module", "--eval", program], { cwd: home });
  assert.match(stdout, /^true .*npm install node-datachannel/);
});

test("the SDK's modules and its script need nothing that is not in them", async () => {
  const dist = join(packageFolder("sdk"), "dist");
  for (const file of await readdir(dist, { recursive: true })) {
    if (!file.endsWith(".js") || /^(cli\.js|room-node\.js|vite\.js|node-chunks)/.test(file)) continue;
    assert.doesNotMatch(await readFile(join(dist, file), "utf8"), /^import .*from "[^.]/m, file);
  }
});

test("the commands can be run as they are", async () => {
  for (const command of ["sdk/dist/cli.js", "signaling/dist/cli.js"]) {
    const file = join(home, "node_modules/@rivulet", command);
    assert.ok((await stat(file)).mode & 0o100, `${command} is not executable.`);
    const { stdout } = await run(file, ["--help"], { cwd: home });
    assert.match(stdout, /rivulet/);
  }
});

function packageFolder(name: string): string {
  return join(home, "node_modules/@rivulet", name);
}
