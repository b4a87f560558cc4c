import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { build } from "esbuild";
import { filesIn, plant } from "#test/support/cli/run-cli.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { root } from "../../../scripts/root.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { HEAD, LARGE_BYTES, openPreparedSite, STALL_BYTES } from "./support/first-visit.ts";

/** Visits a build beside a peer that has its large file. Returns the page's title, once the page has set one. */
async function titleOf(
  t: TestContext,
  files: Record<string, string | Uint8Array>,
  { path, isSecondPage = false }: { path: string; isSecondPage?: boolean },
): Promise<string> {
  const site = await openPreparedSite(t, { ...files, "empty.html": HEAD });
  await site.holder([path]);
  site.stall([path]);
  const first = isSecondPage ? await site.visit("/empty.html") : undefined;
  if (first)
    await waitFor(() =>
      first.evaluate(
        "window.Rivulet?.current?.stats.peers.length > 0 && navigator.serviceWorker.controller !== null",
      ),
    );
  const page = await site.visit("/index.html", first?.browserContext());
  const title = await waitFor(() => page.title(), { until: (text) => text.startsWith("done"), seconds: 90 });
  assert.ok(site.origin.log.bytes(path) <= STALL_BYTES + 1);
  assert.deepEqual(site.complaints(), []);
  return title;
}

const PROGRAM = `#include <emscripten.h>
#include <stdio.h>
int main() {
  FILE *file = fopen("level.bin", "rb");
  unsigned sum = 0;
  for (int byte; (byte = fgetc(file)) != EOF;) sum = sum * 31 + byte;
  EM_ASM(document.title = "done " + ($0 >>> 0), sum);
}`;

test("an Emscripten program gets its data file, which it loads by XMLHttpRequest, from a peer on a second page", async (t) => {
  const level = bytesOf(LARGE_BYTES);
  const [sources, built] = [plant(t, { "main.c": PROGRAM, "level.bin": level }), plant(t)];
  const flags = ["--preload-file", "level.bin", "-o", join(built, "index.html")];
  execFileSync(program("emcc"), ["main.c", ...flags], { cwd: sources, stdio: "pipe" });
  const files = Object.fromEntries(filesIn(built).map((name) => [name, readFileSync(join(built, name))]));
  const sum = level.reduce((before, byte) => (Math.imul(before, 31) + byte) >>> 0, 0);
  assert.equal(await titleOf(t, files, { path: "/index.data", isSecondPage: true }), `done ${sum}`);
});

const VIEWER = `import { GLTFLoader } from "three/addons/loaders/GLTFLoader.js";
let loaded = 0;
const { scene } = await new GLTFLoader().loadAsync("models/ship.glb", (event) => (loaded = event.loaded / event.total));
const digest = await crypto.subtle.digest("SHA-256", scene.children[0].geometry.attributes.position.array);
document.title = ["done", loaded, btoa(String.fromCharCode(...new Uint8Array(digest)))].join(" ");`;

/** A binary glTF 2.0 file with one mesh. */
function glbOf(positions: Float32Array): Buffer {
  const { byteLength, length } = positions;
  const text = JSON.stringify({
    ...{ asset: { version: "2.0" }, scene: 0, scenes: [{ nodes: [0] }], nodes: [{ mesh: 0 }] },
    meshes: [{ primitives: [{ attributes: { POSITION: 0 } }] }],
    accessors: [
      {
        bufferView: 0,
        componentType: 5126,
        count: length / 3,
        type: "VEC3",
        min: [0, 0, 0],
        max: [255, 255, 255],
      },
    ],
    ...{ bufferViews: [{ buffer: 0, byteLength }], buffers: [{ byteLength }] },
  });
  const json = Buffer.from(text.padEnd(4 * Math.ceil(text.length / 4)));
  const words = (...values: number[]) => Buffer.from(Uint32Array.from(values).buffer);
  const head = [
    Buffer.from("glTF"),
    words(2, 28 + json.length + byteLength, json.length),
    Buffer.from("JSON"),
  ];
  return Buffer.concat([
    ...head,
    json,
    words(byteLength),
    Buffer.from("BIN\0"),
    Buffer.from(positions.buffer),
  ]);
}

test("three.js gets a model from a peer, and reports its progress", async (t) => {
  const positions = Float32Array.from(bytesOf(9 * 125_000));
  const stdin = { contents: VIEWER, resolveDir: root };
  const { outputFiles } = await build({ stdin, bundle: true, minify: true, format: "esm", write: false });
  const files = {
    "index.html": `${HEAD}<script type="module" src="viewer.js"></script>`,
    "viewer.js": outputFiles[0]?.text ?? "",
    "models/ship.glb": glbOf(positions),
  };
  const digest = createHash("sha256").update(positions).digest("base64");
  assert.equal(await titleOf(t, files, { path: "/models/ship.glb" }), `done 1 ${digest}`);
});
