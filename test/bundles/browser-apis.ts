import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative, resolve } from "node:path";
import type { CompatData, CompatStatement, Identifier } from "@mdn/browser-compat-data";
import * as ts from "typescript/ast";
import { createFileSystemLayer } from "typescript/fs";
import { API, ModuleKind, type NodeHandle, type Type } from "typescript/sync";
import { OLDEST_BROWSERS } from "../../scripts/build/browser.ts";
import { root } from "../../scripts/root.ts";

/*
 * Finds uses of web APIs and JavaScript built-ins that one of the oldest supported browsers lacks, by MDN's compatibility
 * data. Minified code has no types, so the type checker reads the sources that the built files were made of.
 */

export const DIST = join(root, "packages/sdk/dist");
const NODE_ENTRIES = ["cli.js", "room-node.js", "vite.js"];

/** The built files that browsers load, as paths. */
export function builtForBrowsers(): string[] {
  return readdirSync(DIST, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".js") && !file.startsWith("node-chunks") && !NODE_ENTRIES.includes(file))
    .map((file) => join(DIST, file));
}

/** Source text by path. A source map has a package's text as it was bundled; a module names its sources in comments. */
export function sourcesOf(built: readonly string[]): Map<string, string> {
  const sources = new Map<string, string>();
  for (const file of built) {
    const code = readFileSync(file, "utf8");
    for (const [, path = ""] of code.matchAll(/^\/\/ (packages\/\S+\.ts)$/gm))
      sources.set(join(root, path), readFileSync(join(root, path), "utf8"));
    if (!code.includes("//# sourceMappingURL=")) continue;
    const map: { sources: string[]; sourcesContent: string[] } = JSON.parse(
      readFileSync(`${file}.map`, "utf8"),
    );
    for (const [index, path] of map.sources.entries())
      sources.set(
        resolve(root, path.replace(/^(\.\.\/)+/, "").replace(/^src\//, "packages/sdk/src/")),
        map.sourcesContent[index] ?? "",
      );
  }
  return sources;
}

const { api, css, javascript } = createRequire(import.meta.url)("@mdn/browser-compat-data") as CompatData;
const FEATURES: Readonly<Record<string, Identifier>> = { ...api, ...(javascript.builtins as Identifier) };

/** A partial implementation counts; one with a prefix, under another name or behind a flag does not. */
function isTooNew({ support }: CompatStatement): boolean {
  return Object.entries(OLDEST_BROWSERS).some(([browser, oldest]) => {
    const isReached = (version: string | false | undefined) =>
      typeof version === "string" && Number.parseFloat(version.replace("≤", "")) <= oldest;
    return ![support[browser as keyof typeof support] ?? []]
      .flat()
      .some(
        ({ version_added, version_removed, prefix, alternative_name, flags }) =>
          isReached(version_added) && !isReached(version_removed) && !(prefix || alternative_name || flags),
      );
  });
}

/** Such as `URL.canParse` for a member, static or not, and `CompressionStream` for an interface or a global. */
const TOO_NEW = new Set<string>();
/** Members that some interface has in all of the browsers. */
const OLD_MEMBERS = new Set<string>();
for (const [owner, members] of Object.entries(FEATURES))
  for (const [key, feature] of Object.entries(members as Readonly<Record<string, Identifier>>)) {
    const statement = key === "__compat" ? members.__compat : feature.__compat;
    const member = key.replace(/_static$/, "").replace(/^(.*)_event$/, "on$1");
    if (statement && isTooNew(statement)) TOO_NEW.add(key === "__compat" ? owner : `${owner}.${member}`);
    else OLD_MEMBERS.add(member);
  }
const lastName = (feature: string) => feature.slice(feature.indexOf(".") + 1);
/** Only these names are resolved, which keeps the check quick. */
const SUSPECTS = new Set([...TOO_NEW].map(lastName));

/**
 * The parameters and options that are newer than their function, by its name. MDN calls them `reason_parameter`,
 * `options_signal_parameter` or `mode_option`.
 */
const NEW_ARGUMENTS = new Map<string, { readonly owner: string; readonly name: string }[]>();
for (const [owner, members] of Object.entries(FEATURES))
  for (const [member, feature] of Object.entries(members as Readonly<Record<string, Identifier>>)) {
    if (!feature.__compat || isTooNew(feature.__compat)) continue;
    const found = newParts(feature).flatMap((key) => /([^_]+)_(?:parameter|option)$/.exec(key)?.[1] ?? []);
    const callee = member.replace(/_static$/, "");
    NEW_ARGUMENTS.set(callee, [
      ...(NEW_ARGUMENTS.get(callee) ?? []),
      ...found.map((name) => ({ owner, name })),
    ]);
  }

function newParts(feature: Identifier): string[] {
  return Object.entries(feature as Readonly<Record<string, Identifier>>).flatMap(([key, part]) => {
    if (key === "__compat") return [];
    return part.__compat && isTooNew(part.__compat) ? [key] : newParts(part);
  });
}

const SELECTING = /^(querySelector|querySelectorAll|matches|closest)$/;

/** An unknown pseudo-class makes the method throw. */
function newInSelector(selector: string): string[] {
  const selectors = css.selectors as Readonly<Record<string, Identifier>>;
  const isNew = (feature: Identifier | undefined) => feature?.__compat && isTooNew(feature.__compat);
  const names = Array.from(selector.matchAll(/:([a-z-]+)/g), ([, name = ""]) => name);
  const hasList = /:not\([^)]*,/.test(selector) && isNew(selectors.not?.selector_list as Identifier);
  return [...names.filter((name) => isNew(selectors[name])), ...(hasList ? ["not(list)"] : [])].map(
    (name) => `selector :${name}`,
  );
}

/** Each use, as `FEATURE in PATH`, sorted. `?.name` is a member of an interface that the sources declare themselves. */
export function findTooNew(sources: ReadonlyMap<string, string>): string[] {
  using compiler = new API({ cwd: root });
  const { program, checker } = projectOf(compiler, sources);

  /** Names that the sources give a value somewhere: as members of their own interfaces these are no browser's. */
  const implemented = new Set<string>();
  const members: { receiver: ts.Node; name: string }[] = [];
  const globals: ts.Identifier[] = [];
  const loops: ts.Expression[] = [];
  const calls: Call[] = [];
  for (const path of sources.keys())
    walk(program.getSourceFile(path), (node) => {
      if (ts.isCallExpression(node) || ts.isNewExpression(node)) {
        if (SELECTING.test(calleeOf(node)) || NEW_ARGUMENTS.get(calleeOf(node))?.length) calls.push(node);
      } else if (ts.isForOfStatement(node) && node.awaitModifier) loops.push(node.expression);
      else if (ts.isIdentifier(node) && SUSPECTS.has(node.text)) {
        const { parent, text: name } = node;
        if (ts.isPropertyAccessExpression(parent) && parent.name === node)
          members.push({ receiver: parent.expression, name });
        else if (ts.isBindingElement(parent) && (parent.propertyName ?? parent.name) === node) {
          if (ts.isObjectBindingPattern(parent.parent)) members.push({ receiver: parent.parent, name });
        } else if (
          (ts.isClassElement(parent) || ts.isObjectLiteralElementLike(parent)) &&
          ts.getNameOfDeclaration(parent) === node
        )
          implemented.add(name);
        else if (TOO_NEW.has(name) || TOO_NEW.has(`Window.${name}`)) globals.push(node);
      }
    });

  function* ofMember(receiver: Type, name: string) {
    const type = receiver.isObjectType() ? receiver : yield* receiver.getApparentType.gen();
    const declarations = (yield* type.getProperty.gen(name))?.declarations ?? [];
    if (declarations.some(isBuiltIn)) {
      const owners = [...ancestry(type), ...declarations.map(ownerOf)].map(mdnName);
      if (owners.some((owner) => /\d(Clamped)?Array$/.test(owner))) owners.push("TypedArray");
      return owners.includes("Window") ? [name, `Window.${name}`] : owners.map((owner) => `${owner}.${name}`);
    }
    if (implemented.has(name) || OLD_MEMBERS.has(name)) return [];
    return declarations.length > 0 && declarations.every(isTypeElement) ? [`?.${name}`] : [];
  }

  /** Such as `EventTarget.addEventListener(signal)`. An option is found by the argument's type, wherever that object was made. */
  function* ofArguments(call: Call) {
    const given = [...(call.arguments ?? [])];
    const callee = calleeOf(call);
    if (!given[0]) return [];
    if (SELECTING.test(callee)) {
      const type = yield* checker.getTypeAtLocation.gen(given[0]);
      return newInSelector(type.isStringLiteralType() ? type.value : given[0].getText());
    }
    const { declaration } = yield* checker.getResolvedSignature.gen(call);
    if (!declaration || !isBuiltIn(declaration)) return [];
    const declaredBy = mdnName(ownerOf(declaration));
    const { parameters } = declaration.resolve() as ts.SignatureDeclaration;
    const passed = parameters
      .slice(0, given.length)
      .map(({ name }) => (ts.isIdentifier(name) ? name.text : ""));
    const suspects = NEW_ARGUMENTS.get(callee) ?? [];
    const options = new Set<string>();
    // What only a built-in type has, such as `RTCConfiguration`, has not been set.
    for (const type of (yield* checker.getTypeAtLocation.gen(given)).flatMap(partsOf))
      for (const { name, declarations } of propertiesOf(type))
        if (!declarations.some(isBuiltIn)) options.add(name);
    return suspects
      .filter(({ owner, name }) => options.has(name) || (owner === declaredBy && passed.includes(name)))
      .map(({ owner, name }) => `${owner}.${callee}(${name})`);
  }

  const uses = new Set<string>();
  const add = (node: ts.Node, feature: string) =>
    uses.add(
      `${feature} in ${relative(root, node.getSourceFile().fileName).replace("packages/sdk/src/", "")}`,
    );
  const addTooNew = (node: ts.Node, candidates: string[]) => {
    const feature = candidates.find((name) => TOO_NEW.has(name) || name.startsWith("?."));
    if (feature) add(node, feature);
  };
  // The checker is another process, so requests go in batches, and each member of a type is looked up once.
  const receivers = checker.getTypeAtLocation(members.map(({ receiver }) => receiver));
  const lookups = members.flatMap(({ receiver, name }, at) =>
    partsOf(receivers[at] as Type).map((part) => ({ receiver, name, type: withoutTypeArguments(part) })),
  );
  const groups = [...Map.groupBy(lookups, ({ type, name }) => `${type.id} ${name}`).values()];
  const found = compiler.batch(
    ...groups.map((group) => {
      const { type, name } = group[0] as (typeof lookups)[number];
      return ofMember(type, name);
    }),
  );
  for (const [at, group] of groups.entries())
    for (const { receiver } of group) addTooNew(receiver, found[at] ?? []);
  const symbols = checker.getSymbolAtLocation(globals);
  for (const [at, node] of globals.entries())
    if (symbols[at]?.declarations.some((one) => isBuiltIn(one) && !isTypeElement(one)))
      addTooNew(node, [node.text, `Window.${node.text}`]);
  for (const node of loops)
    addTooNew(
      node,
      ancestry(checker.getTypeAtLocation(node)).map((name) => `${name}.@@asyncIterator`),
    );
  for (const [at, features] of compiler.batch(...calls.map(ofArguments)).entries())
    for (const feature of features) add(calls[at] as Call, feature);
  return [...uses].sort();
}

type Call = ts.CallExpression | ts.NewExpression;

function calleeOf({ expression }: Call): string {
  const name = ts.isPropertyAccessExpression(expression) ? expression.name : expression;
  return ts.isIdentifier(name) ? name.text : "";
}

function isBuiltIn({ path }: NodeHandle): boolean {
  return /\/lib\.[\w.]+\.d\.ts$/.test(path);
}

function propertiesOf(type: Type) {
  return type.isObjectType() || type.isIntersectionType() ? withoutTypeArguments(type).getProperties() : [];
}

function partsOf(type: Type): readonly Type[] {
  return type.isUnionType() ? type.getTypes() : [type];
}

function withoutTypeArguments(type: Type): Type {
  return type.isTypeReference() ? type.getTarget() : type;
}

function isTypeElement(declaration: NodeHandle): boolean {
  const node = declaration.resolve();
  return node !== undefined && ts.isTypeElement(node);
}

/** The calls such as `a?.(...b, c)`, which throw before Chromium 91 if `a` is undefined (v8:11558). */
export function findBrokenOptionalCalls(scripts: readonly string[]): string[] {
  using compiler = new API({ cwd: root });
  const found: string[] = [];
  for (const code of scripts) {
    using parsed = compiler.createSourceFile("script.js", code);
    const visit = (node: ts.Node) => {
      const text = code.slice(node.pos, node.end);
      if (!text.includes("?.") || !text.includes("...")) return;
      if (ts.isCallChain(node) && node.arguments.slice(0, -1).some(ts.isSpreadElement))
        found.push(text.trim());
      node.forEachChild(visit);
    };
    visit(parsed.sourceFile);
  }
  return found;
}

function projectOf(compiler: API, sources: ReadonlyMap<string, string>) {
  const compilerOptions = {
    target: ts.ScriptTarget.ESNext,
    module: ModuleKind.Preserve,
    allowJs: true,
    allowImportingTsExtensions: true,
    noEmit: true,
    types: [],
  };
  const { operation } = compiler.createSnapshot({
    fileSystem: createFileSystemLayer([...sources]),
    createPrograms: [{ rootFiles: [...sources.keys()], compilerOptions }],
  });
  return operation.createdPrograms[0].getProject();
}

/** Visits what runs, and no types. */
function walk(node: ts.Node | undefined, visit: (node: ts.Node) => void): void {
  if (!node || ts.isInterfaceDeclaration(node)) return;
  if (ts.isTypeNode(node) && !ts.isExpressionWithTypeArguments(node)) return;
  visit(node);
  node.forEachChild((child) => walk(child, visit));
}

/** The names of a type and of those that it extends. */
function ancestry(type: Type): string[] {
  if (type.isUnionType() || type.isIntersectionType()) return type.getTypes().flatMap(ancestry);
  const bases = withoutTypeArguments(type).getBaseTypes() ?? [];
  return [type.getSymbol()?.name ?? "", ...bases.flatMap(ancestry)];
}

/** The interface that declares a member, or the variable, as in `declare var URL: { canParse(…) }`. */
function ownerOf(declaration: NodeHandle): string {
  const { parent } = declaration.resolve() as ts.Node;
  if (ts.isSourceFile(parent)) return "Window";
  const owner = ts.isTypeLiteralNode(parent) || ts.isModuleBlock(parent) ? parent.parent : parent;
  return ts.getNameOfDeclaration(owner as ts.Declaration)?.getText() ?? "";
}

function mdnName(name: string): string {
  if (name === "globalThis") return "Window";
  if (name === "IteratorObject") return "Iterator";
  return name.replace(/^Readonly|Constructor$/g, "");
}
