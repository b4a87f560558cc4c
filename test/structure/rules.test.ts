import assert from "node:assert/strict";
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { brokenRules } from "./rules.ts";
import { readSourceTree } from "./source-tree.ts";

/** Plants files, "sdk/base/a.ts" standing for packages/sdk/src/base/a.ts, and returns the rules they break. */
function check(planted: Readonly<Record<string, string>>): string[] {
  using root = mkdtempDisposableSync(join(tmpdir(), "rivulet-rules-"));
  for (const [name, text] of Object.entries(planted)) {
    const [pack, ...rest] = name.split("/");
    const file = join(root.path, "packages", pack as string, "src", ...rest);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  return brokenRules(readSourceTree(root.path));
}

function assertOne(broken: readonly string[], pattern: RegExp): void {
  assert.equal(broken.length, 1, broken.join("\n"));
  assert.match(broken[0] as string, pattern);
}

test("a sound tree breaks no rule", () => {
  const broken = check({
    "sdk/base/a.ts": "export const a = 1;\n",
    "sdk/engine/engine.ts":
      'import { t } from "./transfer/t.ts";\nimport { p } from "./peers/p.ts";\nexport { t, p };\n',
    "sdk/engine/transfer/t.ts": 'import { a } from "../../base/a.ts";\nexport const t = a;\n',
    "sdk/engine/peers/p.ts": "export const p = 1;\n",
    "sdk/platform/x.ts": 'import Peer from "simple-peer";\nexport const x = Peer;\n',
    "sdk/entries/index.ts": 'export * from "../platform/x.ts";\n',
    "sdk/cli/main.ts":
      'import { x } from "../platform/x.ts";\nimport pack from "../../package.json" with { type: "json" };\n',
    "signaling/server.ts":
      'import { decodeFrame } from "@rivulet/sdk/protocol";\nimport { merkleRoot } from "@rivulet/sdk/content";\nimport { WebSocketServer } from "ws";\n',
  });
  assert.deepEqual(broken, []);
});

const UPWARD: Readonly<Record<string, string>> = {
  "a value import": 'import { b } from "../engine/b.ts";',
  "a type import": 'import type { B } from "../engine/b.ts";',
  "an inline type import": 'import { type B } from "../engine/b.ts";',
  "a re-export": 'export { b } from "../engine/b.ts";',
  "a re-export of everything": 'export * from "../engine/b.ts";',
  "a named re-export of everything": 'export * as b from "../engine/b.ts";',
  "a re-export of a type": 'export type { B } from "../engine/b.ts";',
  "a dynamic import": 'export const b = () => import("../engine/b.ts");',
  "an import of a type in place": 'export type B = import("../engine/b.ts").B;',
  "a bare import": 'import "../engine/b.ts";',
  "an import after a division": 'const x = 6 / 2; const y = 4 / 2;\nimport { b } from "../engine/b.ts";',
  "an import over several lines": 'import {\n  b, // from "nowhere"\n  type B,\n} from "../engine/b.ts";',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is a module's text
  "an import inside a template": 'export const t = `${await import("../engine/b.ts")}`;',
};

for (const [what, text] of Object.entries(UPWARD)) {
  test(`${what} that points upward is found`, () => {
    const broken = check({ "sdk/content/a.ts": `${text}\n`, "sdk/engine/b.ts": "export const b = 1;\n" });
    assertOne(broken, /^packages\/sdk\/src\/content\/a\.ts:\d+ imports upward, from content to engine/);
  });
}

const HARMLESS: Readonly<Record<string, string>> = {
  "a line comment": '// import { b } from "../engine/b.ts";',
  "a block comment": '/* import { b } from "../engine/b.ts"; */',
  "a string": `export const s = 'import { b } from "../engine/b.ts"';`,
  "a template": 'export const s = `import { b } from "../engine/b.ts";`;',
  // biome-ignore lint/suspicious/noTemplateCurlyInString: it is a module's text
  "a nested template": 'export const s = `${`import "../engine/b.ts"` + {}.a}import "../engine/b.ts"`;',
  "a regular expression": `export const r = /import "..\\/engine\\/b.ts"/;`,
  "a regular expression with a quote": `export const r = /["'\`]/; export const q = "import '../engine/b.ts'";`,
  "a method called import": 'export const s = x.import("../engine/b.ts");',
};

for (const [what, text] of Object.entries(HARMLESS)) {
  test(`${what} that looks like an import is none`, () => {
    assert.deepEqual(check({ "sdk/content/a.ts": `${text}\n` }), []);
  });
}

test("a feature that imports the front door points upward", () => {
  const broken = check({ "sdk/video/a.ts": 'import "../entries/index.ts";\n', "sdk/entries/index.ts": "\n" });
  assertOne(broken, /from video to entries/);
});

test("client/ and page/ have an order within", () => {
  for (const [from, to] of [
    ["client/manifest", "client/session"],
    ["page/presence", "page/visit"],
  ] as const) {
    const broken = check({ [`sdk/${from}/a.ts`]: `import "../../${to}/b.ts";\n`, [`sdk/${to}/b.ts`]: "\n" });
    assertOne(broken, /imports upward, from (manifest to session|presence to visit)/);
  }
  assertOne(check({ "sdk/client/new.ts": "\n" }), /on no floor/);
});

test("folders on one floor that import each other are found", () => {
  for (const [from, to] of [
    ["room", "runtime"],
    ["share", "client/session"],
    ["video", "site"],
  ]) {
    const broken = check({ [`sdk/${from}/a.ts`]: `import "../${to}/b.ts";\n`, [`sdk/${to}/b.ts`]: "\n" });
    assertOne(broken, new RegExp(`imports its neighbour ${to?.split("/")[0]}`));
  }
});

test("the format of shares may import only pure code", () => {
  const importing = (path: string) =>
    check({ "sdk/share/format/a.ts": `import "../../${path}";\n`, [`sdk/${path}`]: "\n" });
  assert.deepEqual(importing("protocol/b.ts"), []);
  assertOne(importing("platform/b.ts"), /which is not pure/);
  assertOne(importing("share/browser/b.ts"), /which is not pure/);
});

test("parts that are to meet elsewhere and import each other are found", () => {
  const broken = check({
    "sdk/engine/peers/a.ts": 'import type { B } from "../swarm/b.ts";\n',
    "sdk/engine/swarm/b.ts": "export type B = 1;\n",
  });
  assertOne(broken, /imports swarm from peers: they meet in handlers/);
  const protocols = check({
    "signaling/rivulet/a.ts": 'import "../webtorrent/b.ts";\n',
    "signaling/webtorrent/b.ts": "\n",
  });
  assertOne(protocols, /imports its neighbour webtorrent/);
});

test("a circle is found, type imports included", () => {
  const broken = check({
    "signaling/http/a.ts": 'import { b } from "./b.ts";\n',
    "signaling/http/b.ts": 'import { c } from "./c.ts";\n',
    "signaling/http/c.ts": 'import type { A } from "./a.ts";\n',
  });
  assertOne(broken, /^imports go round: .*a\.ts → .*b\.ts → .*c\.ts → .*a\.ts$/);
});

for (const specifier of ["node:fs", "fs", "simple-peer", "@rivulet/signaling", "#sdk/base/bytes.ts"]) {
  test(`${specifier} in the engine is found`, () => {
    const broken = check({ "sdk/engine/a.ts": `import "${specifier}";\n` });
    assert.match(broken[0] ?? "", /engine\/a\.ts:1 imports .*: pure code knows neither packages/);
  });
}

test("the server may import nothing of the SDK but its protocol and its content", () => {
  for (const door of ["@rivulet/sdk", "@rivulet/sdk/hls", "@rivulet/sdk/src/base/bytes.ts"]) {
    assertOne(check({ "signaling/http/a.ts": `import "${door}";\n` }), /the server knows only the protocol/);
  }
  const around = check({
    "signaling/http/a.ts": 'import "../../../sdk/src/base/a.ts";\n',
    "sdk/base/a.ts": "\n",
  });
  assertOne(around, /reaches out of its package/);
});

test("names that say nothing are found in files and folders", () => {
  assertOne(check({ "sdk/base/utils.ts": "\n" }), /"utils\.ts"/);
  assertOne(check({ "sdk/engine/helpers/a.ts": "\n" }), /"helpers"/);
  assertOne(check({ "signaling/http/types.d.ts": "\n" }), /"types\.d\.ts"/);
  assert.deepEqual(check({ "sdk/cli/media-types.ts": "\n" }), []);
});

test("a folder on no floor is found", () => {
  assertOne(check({ "sdk/extras/a.ts": "\n" }), /is on no floor/);
});
