import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "@typescript/typescript6";
import { root } from "../../scripts/root.ts";

export const PACKAGES = ["sdk", "signaling"];

/** Public signatures name these, but only Rivulet's own code makes or uses them. The report does not look inside. */
const INTERNAL = [
  "Bundle",
  "Environment",
  "Session",
  "TabEnvironment",
  "LeaderTab",
  "CacheReader",
  "MemoryBackplane",
];

/** These are computed from tables. The report has their members in place of the tables. */
const COMPUTED = ["SignalingOptions", "Words"];

const printer = ts.createPrinter({ removeComments: true });

export function reportFile(name: string): string {
  return join(root, "test/api", `${name}.txt`);
}

/** What each entry of a built package exports, then all declarations that these reach, by name and without comments. */
export function reportOf(name: string): string {
  const folder = join(root, "packages", name);
  const { exports } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const entries = Object.entries<{ types?: string }>(exports).flatMap(([path, { types }]) =>
    types ? [{ specifier: `@rivulet/${name}${path.slice(1)}`, file: join(folder, types) }] : [],
  );
  const files = entries.map(({ file }) => file);
  const program = ts.createProgram(files, { strict: true, lib: ["lib.es2022.d.ts"], types: [] });
  const checker = program.getTypeChecker();
  const targetOf = (symbol: ts.Symbol) =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;

  const reached = new Set<ts.Symbol>();
  const print = (node: ts.Node) => {
    follow(node);
    return printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile()).replace(/^export /, "");
  };
  const follow = (node: ts.Node) => {
    const symbol = ts.isIdentifier(node) && checker.getSymbolAtLocation(node);
    if (symbol) reached.add(targetOf(symbol));
    node.forEachChild(follow);
  };

  const modules = entries.map(({ specifier, file }) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (!module) throw new Error(`${specifier} has no types in ${file}.`);
    const names = checker.getExportsOfModule(module).map((symbol) => {
      const target = targetOf(symbol);
      reached.add(target);
      const isValue = checker.getTypeOfSymbol(module).getProperty(symbol.name);
      const own = withoutSuffixes(target.name);
      return `${isValue ? "" : "type "}${own === symbol.name ? own : `${own} as ${symbol.name}`}`;
    });
    const globals = source.statements
      .filter(ts.isModuleDeclaration)
      .flatMap(({ body }) => (body ? `global ${print(body)}` : []));
    return `declare module "${specifier}" { export { ${names.sort()} }; ${globals.join("")} }`;
  });

  const declarations: { key: string; text: string }[] = [];
  // The set grows while its members are printed.
  for (const symbol of reached) {
    const statements = statementsOf(symbol, folder);
    if (statements.length === 0) continue;
    const own = withoutSuffixes(symbol.name);
    let text: string;
    if (INTERNAL.includes(own)) text = `type ${own} = Internal;`;
    else if (COMPUTED.includes(own)) text = spelledOut(symbol, checker);
    else text = withoutSuffixes(statements.map(print).join("\n"));
    declarations.push({ key: `${own.toLowerCase()} ${text}`, text });
  }
  declarations.sort((one, other) => (one.key < other.key ? -1 : 1));

  const head = `// The public types of @rivulet/${name}. Written by \`npm run api\`.`;
  return format([head, ...modules, ...declarations.map(({ text }) => text)].join("\n\n"));
}

/** None for a member, a parameter, or what another package declares. */
function statementsOf(symbol: ts.Symbol, folder: string): ts.Node[] {
  return (symbol.declarations ?? [])
    .map((node) => (ts.isVariableDeclaration(node) ? node.parent.parent : node))
    .filter(({ parent }) => parent && ts.isSourceFile(parent) && join(parent.fileName).startsWith(folder));
}

function spelledOut(symbol: ts.Symbol, checker: ts.TypeChecker): string {
  const members = checker.getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol)).map((member) => {
    const type = checker.typeToString(
      checker.getTypeOfSymbol(member),
      undefined,
      ts.TypeFormatFlags.NoTruncation,
    );
    return `"${member.name}"${member.flags & ts.SymbolFlags.Optional ? "?" : ""}: ${type};`;
  });
  return `interface ${symbol.name} { ${members.sort().join("\n")} }`;
}

/** Rollup numbers declarations of one name, such as `State$1`, and counts the internal ones too. */
function withoutSuffixes(text: string): string {
  return text.replace(/\b\$\d+/g, "");
}

function format(input: string): string {
  const args = ["node_modules/@biomejs/biome/bin/biome", "format", "--stdin-file-path=report.d.ts"];
  return execFileSync(process.execPath, args, { cwd: root, input, encoding: "utf8" });
}
