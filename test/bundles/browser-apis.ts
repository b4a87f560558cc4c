import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join, relative, resolve } from "node:path";
import type { CompatData, CompatStatement, Identifier } from "@mdn/browser-compat-data";
import ts from "@typescript/typescript6";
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
  const program = programOf(sources);
  const checker = program.getTypeChecker();
  const files = [...sources.keys()].flatMap((path) => program.getSourceFile(path) ?? []);
  const isBuiltIn = (node: ts.Node) => program.isSourceFileDefaultLibrary(node.getSourceFile());

  /** Names that the sources give a value somewhere: as members of their own interfaces these are no browser's. */
  const implemented = new Set<string>();
  for (const file of files)
    walk(file, (node) => {
      if ((ts.isClassElement(node) || ts.isObjectLiteralElementLike(node)) && node.name)
        implemented.add(node.name.getText(file));
    });

  const ofMember = (receiver: ts.Node, name: string): string[] => {
    const type = checker.getTypeAtLocation(receiver).getNonNullableType();
    return (type.isUnion() ? type.types : [type]).flatMap((part) => {
      const apparent = checker.getApparentType(part);
      const declarations = apparent.getProperty(name)?.declarations ?? [];
      if (declarations.some(isBuiltIn)) {
        const owners = [...ancestry(apparent), ...declarations.map(ownerOf)].map(mdnName);
        if (apparent.getProperty("BYTES_PER_ELEMENT")) owners.push("TypedArray");
        return owners.includes("Window")
          ? [name, `Window.${name}`]
          : owners.map((owner) => `${owner}.${name}`);
      }
      const isDeclaredOnly = declarations.length > 0 && declarations.every(ts.isTypeElement);
      return isDeclaredOnly && !implemented.has(name) && !OLD_MEMBERS.has(name) ? [`?.${name}`] : [];
    });
  };
  const candidates = (node: ts.Node): string[] => {
    if (ts.isForOfStatement(node) && node.awaitModifier)
      return ancestry(checker.getTypeAtLocation(node.expression)).map((name) => `${name}.@@asyncIterator`);
    if (!ts.isIdentifier(node) || !SUSPECTS.has(node.text)) return [];
    const { parent, text } = node;
    if (ts.isPropertyAccessExpression(parent) && parent.name === node)
      return ofMember(parent.expression, text);
    if (ts.isBindingElement(parent) && (parent.propertyName ?? parent.name) === node)
      return ts.isObjectBindingPattern(parent.parent) ? ofMember(parent.parent, text) : [];
    const declarations = checker.getSymbolAtLocation(node)?.declarations ?? [];
    const isGlobal = declarations.some((one) => isBuiltIn(one) && !ts.isTypeElement(one));
    return isGlobal ? [text, `Window.${text}`] : [];
  };

  /** Such as `EventTarget.addEventListener(signal)`. An option is found by the argument's type, wherever that object was made. */
  const ofArguments = (call: ts.CallExpression | ts.NewExpression): string[] => {
    const { expression, arguments: given = [] } = call;
    const callee = ts.isPropertyAccessExpression(expression) ? expression.name.text : expression.getText();
    const [first] = given;
    if (first && SELECTING.test(callee)) {
      const type = checker.getTypeAtLocation(first);
      return newInSelector(type.isStringLiteral() ? type.value : first.getText());
    }
    const suspects = NEW_ARGUMENTS.get(callee) ?? [];
    const signature = first && suspects.length > 0 ? checker.getResolvedSignature(call) : undefined;
    if (!signature?.declaration || !isBuiltIn(signature.declaration)) return [];
    const declaredBy = mdnName(ownerOf(signature.declaration));
    const parameters = signature.parameters.slice(0, given.length).map(({ name }) => name);
    // What only a built-in type has, such as `RTCConfiguration`, has not been set.
    const options = given
      .flatMap((argument) => propertiesOf(checker.getTypeAtLocation(argument)))
      .filter(({ declarations = [] }) => !declarations.some(isBuiltIn))
      .map(({ name }) => name);
    return suspects
      .filter(
        ({ owner, name }) => options.includes(name) || (owner === declaredBy && parameters.includes(name)),
      )
      .map(({ owner, name }) => `${owner}.${callee}(${name})`);
  };

  const uses = new Set<string>();
  for (const file of files)
    walk(file, (node) => {
      const feature = candidates(node).find((name) => TOO_NEW.has(name) || name.startsWith("?."));
      const isCall = ts.isCallExpression(node) || ts.isNewExpression(node);
      for (const use of [feature ?? [], isCall ? ofArguments(node) : []].flat())
        uses.add(`${use} in ${relative(root, file.fileName).replace("packages/sdk/src/", "")}`);
    });
  return [...uses].sort();
}

function propertiesOf(type: ts.Type): ts.Symbol[] {
  return type.isUnion() ? type.types.flatMap(propertiesOf) : type.getProperties();
}

/** The calls such as `a?.(...b, c)`, which throw before Chromium 91 if `a` is undefined (v8:11558). */
export function findBrokenOptionalCalls(code: string): string[] {
  const file = ts.createSourceFile("script.js", code, ts.ScriptTarget.ESNext);
  const found: string[] = [];
  walk(file, (node) => {
    if (ts.isCallChain(node) && node.arguments.slice(0, -1).some(ts.isSpreadElement))
      found.push(node.getText(file));
  });
  return found;
}

function programOf(sources: ReadonlyMap<string, string>): ts.Program {
  const options: ts.CompilerOptions = {
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.Preserve,
    allowJs: true,
    allowImportingTsExtensions: true,
    noEmit: true,
    types: [],
  };
  const host = ts.createCompilerHost(options);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.readFile = (path) => sources.get(path) ?? ts.sys.readFile(path);
  return ts.createProgram([...sources.keys()], options, host);
}

/** Visits what runs, and no types. */
function walk(node: ts.Node, visit: (node: ts.Node) => void): void {
  const isType = ts.isTypeNode(node) && !ts.isExpressionWithTypeArguments(node);
  if (isType || ts.isInterfaceDeclaration(node)) return;
  visit(node);
  ts.forEachChild(node, (child) => walk(child, visit));
}

/** The names of a type and of those that it extends. */
function ancestry(type: ts.Type): string[] {
  if (type.isUnionOrIntersection()) return type.types.flatMap(ancestry);
  const bases = ((type as ts.TypeReference).target ?? type).getBaseTypes() ?? [];
  return [type.getSymbol()?.name ?? "", ...bases.flatMap(ancestry)];
}

/** The interface that declares a member, or the variable, as in `declare var URL: { canParse(…) }`. */
function ownerOf({ parent }: ts.Declaration): string {
  if (ts.isSourceFile(parent)) return "Window";
  const owner = ts.isTypeLiteralNode(parent) || ts.isModuleBlock(parent) ? parent.parent : parent;
  return ts.getNameOfDeclaration(owner as ts.Declaration)?.getText() ?? "";
}

function mdnName(name: string): string {
  if (name === "globalThis") return "Window";
  if (name === "IteratorObject") return "Iterator";
  return name.replace(/^Readonly|Constructor$/g, "");
}
