import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { root } from "../../scripts/root.ts";
import { filesMatching, read } from "./pages.ts";

/** What examples may use without declaring it. It is a string so that these globals stay out of the repository's program. */
const CONTEXT = `
/// <reference types="@rivulet/sdk/rivulet.js" />
/// <reference types="@rivulet/sdk/rivulet-hls.js" />
/// <reference types="@rivulet/sdk/rivulet-room.js" />
/// <reference types="@rivulet/sdk/rivulet-call.js" />
declare const rivulet: import("@rivulet/sdk").Rivulet;
declare const room: import("@rivulet/sdk/room").Room;
declare const joinRoom: typeof import("@rivulet/sdk/room").joinRoom;
declare const link: string, otherId: string, key: CryptoKeyPair, invited: Set<string>;
declare const share: typeof import("@rivulet/sdk/share").share;
declare const Hls: typeof import("hls.js").default;
declare const hls: import("hls.js").default;
declare const dashjs: typeof import("dashjs");
declare const shaka: typeof import("shaka-player").default;
declare const signal: string, manifest: string, manifestId: string, cid: string, id: string;
declare const video: HTMLVideoElement, input: HTMLInputElement, checkbox: HTMLInputElement, files: File[];
declare function importScripts(url: string): void;
declare module "*/rivulet-panel.js" { export * from "@rivulet/sdk/rivulet-panel.js"; }
declare module "*/peers.js" { export const rivulet: import("@rivulet/sdk").Rivulet; }

// The reader's own code, and libraries whose types are not installed.
declare const app: any, express: any, requireLogin: any, count: any, show: any, videojs: any, HlsJsP2PEngine: any;
declare const WebTorrent: any, file: any, magnetURI: any, infoHash: any, peerId: any;
declare module "bittorrent-tracker";
declare module "vidstack/player";
declare module "@videojs/html/*";
declare module "@vitejs/plugin-vue";
declare module "*.css";
declare module "*/charts.js";
`;

/** As in a JavaScript project's editor: examples need no null checks or annotations. They see the built types. */
const compilerOptions = {
  target: "ES2022",
  module: "ESNext",
  moduleResolution: "bundler",
  moduleDetection: "force",
  lib: ["ES2022", "DOM", "DOM.Iterable"],
  types: ["node"],
  checkJs: true,
  strict: false,
  skipLibCheck: true,
  noEmit: true,
};

test("every JavaScript and TypeScript example in the documentation type-checks", () => {
  // Pages about the tests quote test code.
  const pages = filesMatching("*.md").filter((page) => !page.startsWith("test/"));
  const examples = pages.flatMap(examplesOf);
  assert.ok(examples.some(({ name }) => name.startsWith("docs/rooms.md")));
  using folder = mkdtempDisposableSync(join(tmpdir(), "rivulet-examples-"));
  symlinkSync(join(root, "node_modules"), join(folder.path, "node_modules"), "junction");
  const files = [...examples, { name: "context.d.ts", code: CONTEXT }];
  for (const { name, code } of files) {
    mkdirSync(dirname(join(folder.path, name)), { recursive: true });
    writeFileSync(join(folder.path, name), code);
  }
  const project = { compilerOptions, files: files.map(({ name }) => name) };
  writeFileSync(join(folder.path, "tsconfig.json"), JSON.stringify(project));

  const tsc = join(root, "node_modules/typescript/bin/tsc");
  const { status, stdout, stderr } = spawnSync(process.execPath, [tsc], {
    cwd: folder.path,
    encoding: "utf8",
  });
  assert.equal(status, 0, `Fix the examples, or declare what they assume in CONTEXT:\n${stdout}${stderr}`);
});

test("the examples for React and Vue have the files that docs/apps.md prints", () => {
  const page = read("docs/apps.md");
  const react = ["peers.js", "VideoPlayer.jsx", "main.jsx"].map((name) => `react/${name}`);
  const vue = ["peers.js", "VideoPlayer.vue", "App.vue", "vite.config.js"].map((name) => `vue/${name}`);
  for (const file of [...react, ...vue])
    assert.ok(page.includes(`\n${read(`examples/${file}`)}\`\`\``), file);
});

/** One module for each code block, padded so that errors have the page's line numbers. */
function examplesOf(page: string): { name: string; code: string }[] {
  const text = read(page);
  const blocks = text.matchAll(/^ *```(js|javascript|ts|typescript)\n(.*?)^ *```$/gms);
  return Array.from(blocks, ({ 1: language = "", 2: code = "", index }) => {
    const line = text.slice(0, index).split("\n").length;
    // Without an import, `Rivulet` is the script tag's global, which is no class.
    const needsClass = /new Rivulet\(/.test(code) && !/\{[^}]*\bRivulet\b[^}]*\} (from|=)/.test(code);
    const head = needsClass ? 'import { Rivulet } from "@rivulet/sdk";' : "";
    return { name: `${page}.${line}.${language[0]}s`, code: head + "\n".repeat(line) + code };
  });
}
