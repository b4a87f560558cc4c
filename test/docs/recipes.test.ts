// test/e2e/players/recipes-without-scripts.full.test.ts runs the recipes in a browser.
import assert from "node:assert/strict";
import { test } from "node:test";
import { transformSync } from "esbuild";
import { parseAst } from "rollup/parseAst";
import { read } from "./pages.ts";
import { isBundled, playsVideo, RECIPES, type Recipe } from "./recipes.ts";

/** LG's TVs of 2018 and 2019. */
const OLD_TV = "chrome53";
const NEEDING_A_SCRIPT = /^(Rivulet|rivuletHls|RivuletRoom|RivuletCall|importScripts)$/;
/** A room has no fallback, as its guide says. */
const FALLING_BACK = RECIPES.filter(({ name }) => name !== "docs/rooms.md, Rooms");

test("no recipe uses one of Rivulet's scripts without checking that it ran", () => {
  const found = FALLING_BACK.flatMap((recipe) =>
    scriptsOf(recipe)
      .flatMap(unguardedUses)
      .map((use) => `${recipe.name}: ${use}`),
  );
  assert.deepEqual(found, []);
});

test("a use counts as checked only where the check protects it", () => {
  const uses = {
    "new Hls(rivuletHls())": ["rivuletHls"],
    "new Hls(window.rivuletHls())": ["rivuletHls"],
    "new Hls(window.rivuletHls?.())": [],
    "new Hls(window.rivuletHls ? rivuletHls() : {})": [],
    "if (window.Rivulet) rivuletHls()": ["rivuletHls"],
    "if (window.Rivulet) Rivulet.allow(); else Rivulet.forget()": ["Rivulet"],
    "if (window.Rivulet || agrees) Rivulet.allow()": ["Rivulet"],
    "() => { if (refuses || !window.Rivulet) return; Rivulet.allow() }": [],
    "() => { if (window.Rivulet) return; Rivulet.allow() }": ["Rivulet"],
    'importScripts("/rivulet-sw.js")': ["importScripts"],
    'try { importScripts("/rivulet-sw.js") } catch (error) {}': [],
  };
  for (const [code, expected] of Object.entries(uses)) assert.deepEqual(unguardedUses(code), expected, code);
});

test("code that no bundler lowers parses in Chromium 53", () => {
  const pages = FALLING_BACK.filter((recipe) => !isBundled(recipe));
  const notice = { name: "the device test", language: "js", code: read("demo/public/device-frame.js") };
  for (const recipe of [...pages, notice])
    for (const code of scriptsOf(recipe)) {
      // A few lines that the reader pastes into a function may await.
      const isPasted = recipe.language === "js" && recipe !== notice && !playsVideo(recipe);
      // esbuild lowers templates only for a detail of tagged ones. Chromium has had them since 41.
      const supported = { "template-literal": true, "async-await": isPasted, "top-level-await": isPasted };
      const lowered = transformSync(code, { target: OLD_TV, supported, sourcefile: recipe.name });
      assert.equal(lowered.code, transformSync(code).code, recipe.name);
      assert.doesNotMatch(
        code,
        /,\s*\)/,
        `${recipe.name}: a comma after the last argument needs Chromium 58`,
      );
    }
});

test("a bundler can lower each player's recipe for Chromium 53, which rules out a top-level await", () => {
  const players = RECIPES.filter(isBundled).filter(playsVideo);
  assert.ok(players.some(({ name }) => name.endsWith("Shaka Player")));
  for (const { name, code } of players)
    transformSync(code, { target: OLD_TV, loader: "jsx", sourcefile: name });
});

function scriptsOf({ language, code }: Recipe): string[] {
  if (language !== "html") return [code];
  const scripts = code.matchAll(/<script(?: type="module")?>(.*?)<\/script>|\son[a-z]+="([^"]*)"/gs);
  return Array.from(scripts, ([, script, handler = ""]) => script ?? handler);
}

// biome-ignore lint/suspicious/noExplicitAny: any ESTree node
type Node = any;

/** The globals that this code needs, and `importScripts` outside a `try`. */
function unguardedUses(code: string): string[] {
  const visit = (node: Node, checked: readonly string[]): string[] => {
    if (typeof node !== "object" || node === null) return [];
    const after = (test: Node, holds: boolean): string[] => [...checked, ...provenBy(test, holds)];
    const use = (name: string | undefined): string[] =>
      name && NEEDING_A_SCRIPT.test(name) && !checked.includes(name) ? [name] : [];
    switch (node.type) {
      case "Identifier":
        return use(node.name);
      case "NewExpression":
        // The class, which an app imports.
        return visit(node.arguments, checked);
      case "MemberExpression":
        return [...(node.optional ? [] : use(onWindow(node.object))), ...visit(node.object, checked)];
      case "CallExpression":
        return [
          ...(node.optional ? [] : use(onWindow(node.callee))),
          ...visit([node.callee, node.arguments], checked),
        ];
      case "IfStatement":
      case "ConditionalExpression":
        return [
          ...visit(node.test, checked),
          ...visit(node.consequent, after(node.test, true)),
          ...visit(node.alternate, after(node.test, false)),
        ];
      case "LogicalExpression":
        return [...visit(node.left, checked), ...visit(node.right, after(node.left, node.operator === "&&"))];
      case "TryStatement":
        return [...visit(node.block, [...checked, "importScripts"]), ...visit(node.handler, checked)];
      case "BlockStatement":
        return node.body.flatMap((statement: Node, index: number) => {
          const exits = node.body
            .slice(0, index)
            .filter((one: Node) => one.consequent?.type === "ReturnStatement");
          return visit(statement, [...checked, ...exits.flatMap(({ test }: Node) => provenBy(test, false))]);
        });
      default:
        return Object.values(node).flatMap((child) => visit(child, checked));
    }
  };
  // With these, the same names are modules' exports.
  const isImporting = /"@rivulet\/sdk(\/\w+)?"|\brivuletHls\(rivulet\)/.test(code);
  return isImporting ? [] : visit(parseAst(code, { jsx: true }), []);
}

/** The globals that exist if this condition holds, or if it does not. */
function provenBy(test: Node, holds: boolean): string[] {
  if (test.operator === "!") return provenBy(test.argument, !holds);
  if (test.operator === (holds ? "&&" : "||"))
    return [test.left, test.right].flatMap((one) => provenBy(one, holds));
  const name = onWindow(test);
  return holds && name ? [name] : [];
}

function onWindow(node: Node): string | undefined {
  return node.object?.name === "window" ? node.property.name : undefined;
}
