import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { createContext, runInContext } from "node:vm";
import type { CompatData, Identifier } from "@mdn/browser-compat-data";
import { build } from "esbuild";
import { root } from "../../scripts/root.ts";

/* The modules in an app whose bundler has lowered their syntax, with only the JavaScript built-ins of an old TV. */

const { javascript } = createRequire(import.meta.url)("@mdn/browser-compat-data") as CompatData;
const DIST = join(root, "packages/sdk/dist");

/** Such as `["Array", "flat"]`, and `["this", "BigInt"]` for a global. */
function builtInsAfter(version: number): string[][] {
  const isLater = ({ __compat }: Identifier) =>
    __compat &&
    ![__compat.support.chrome].flat().some((one) => Number.parseFloat(`${one?.version_added}`) <= version);
  return Object.entries(javascript.builtins as Record<string, Identifier>).flatMap(([owner, members]) =>
    isLater(members)
      ? [["this", owner]]
      : Object.entries(members).flatMap(([name, one]) => (isLater(one as Identifier) ? [[owner, name]] : [])),
  );
}

/** Runs the app, and resolves with its export `result` and with the console's lines. */
async function runIn(version: number, app: string) {
  const { outputFiles } = await build({
    stdin: { contents: app, resolveDir: DIST },
    bundle: true,
    write: false,
    globalName: "app",
    target: "es2016",
    external: ["./rivulet-*"],
    logLevel: "silent",
  });
  const lines: string[] = [];
  const page = { TextEncoder, TextDecoder, URL, document: {}, console: { error: lines.push.bind(lines) } };
  const context = createContext({ ...page, fetch: async (url: string) => `the origin's ${url}` });
  runInContext(
    `for (const [name, member] of ${JSON.stringify(builtInsAfter(version))}) {
      const owner = name === "this" ? this : this[name] ?? {};
      for (const one of [owner, owner.prototype ?? {}]) Reflect.deleteProperty(one, member);
    }`,
    context,
  );
  runInContext(outputFiles[0]?.text ?? "", context);
  return { result: JSON.parse(JSON.stringify((await context.app.result) ?? null)), lines };
}

const appOf = (entry: string) => `
  import { Rivulet } from "./${entry}.js";
  import { installRivuletHls, rivuletHls } from "./hls.js";
  import { rivuletShaka } from "./shaka.js";
  import { rivuletDash } from "./dash.js";
  import { installRivuletVideojs, rivuletVideojs } from "./videojs.js";
  const rivulet = new Rivulet({ signal: "wss://signal.example" });
  const problems = [];
  rivulet.on("problem", ({ code }) => problems.push(code));
  const touched = [];
  const player = new Proxy({}, { get: (_, name) => void touched.push(name) });
  for (const attach of [rivuletShaka, rivuletDash, rivuletVideojs]) attach(player, rivulet)();
  for (const install of [installRivuletHls, installRivuletVideojs]) install(player, rivulet);
  export const result = (async () => ({
    ready: await rivulet.ready.catch(({ code }) => code),
    fetched: await rivulet.fetch("/a.bin"),
    state: rivulet.state,
    isInstance: rivulet instanceof Rivulet,
    peerBytes: rivulet.stats.peerBytes,
    config: rivuletHls(rivulet),
    problems,
    touched,
    destroyed: await rivulet.destroy().then(() => true),
  }))();`;

for (const [entry, version] of [
  ["lazy", 53],
  ["index", 54],
  ["lazy", 84],
] as const)
  test(`in Chromium ${version}, an app with ${entry}.js gets the origin's responses, and its players stay as they are`, async () => {
    const { result, lines } = await runIn(version, appOf(entry));
    assert.deepEqual(result, {
      ready: "unsupported-browser",
      fetched: "the origin's /a.bin",
      state: "origin-only",
      isInstance: true,
      peerBytes: 0,
      config: {},
      problems: ["unsupported-browser"],
      touched: [],
      destroyed: true,
    });
    assert.match(lines.join("\n"), /^\[rivulet\] unsupported-browser: [^\n]*older than Chromium 85[^\n]*$/);
  });

test("in Chromium 68, the other modules can be imported", async () => {
  const names = ["share", "room", "call", "protocol", "content"];
  const app = names.map((name) => `export * as ${name} from "./${name}.js";`).join("\n");
  assert.deepEqual(await runIn(68, app), { result: null, lines: [] });
});
