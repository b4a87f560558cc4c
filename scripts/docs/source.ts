// Finds declarations and their comments by syntax alone: that needs no build, and parses few files.
import { readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import ts from "@typescript/typescript6";
import { root } from "../root.ts";

export const SDK = "packages/sdk/src";
export const SIGNALING = "packages/signaling/src";

const parsed = new Map<string, ts.SourceFile>();

export function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

/** The text of each TypeScript file below a folder. */
export function readAll(folder: string): string[] {
  const files = readdirSync(join(root, folder), { recursive: true, encoding: "utf8" });
  return files
    .filter((file) => file.endsWith(".ts"))
    .sort()
    .map((file) => read(join(folder, file)));
}

function parse(file: string): ts.SourceFile {
  const source = parsed.get(file) ?? ts.createSourceFile(file, read(file), ts.ScriptTarget.ES2022, true);
  parsed.set(file, source);
  return source;
}

/** The names that a file exports, in its order. */
export function exportsOf(file: string): string[] {
  return parse(file).statements.flatMap((statement) => {
    if (!ts.isExportDeclaration(statement))
      return statement.getText().startsWith("export ") ? declaredBy(statement).map(nameOf) : [];
    return specifiersOf(statement)?.map(nameOf) ?? exportsOf(targetOf(statement));
  });
}

/** What a name means in a file, through imports and re-exports. */
export function declarationOf(file: string, name: string): ts.Node {
  const { statements } = parse(file);
  const own = statements.flatMap(declaredBy).find((node) => nameOf(node) === name);
  if (own) return own;
  for (const statement of statements) {
    if (!ts.isImportDeclaration(statement) && !ts.isExportDeclaration(statement)) continue;
    const specifier = specifiersOf(statement)?.find((one) => nameOf(one) === name);
    if (specifier) return declarationOf(targetOf(statement), specifier.propertyName?.text ?? name);
    const isStar = ts.isExportDeclaration(statement) && !statement.exportClause;
    if (isStar && exportsOf(targetOf(statement)).includes(name))
      return declarationOf(targetOf(statement), name);
  }
  throw new Error(`${file} does not declare ${name}.`);
}

function declaredBy(statement: ts.Statement): readonly ts.Node[] {
  return ts.isVariableStatement(statement) ? statement.declarationList.declarations : [statement];
}

function specifiersOf(
  node: ts.ImportDeclaration | ts.ExportDeclaration,
): readonly ts.ImportOrExportSpecifier[] | undefined {
  const names = ts.isImportDeclaration(node) ? node.importClause?.namedBindings : node.exportClause;
  return names && "elements" in names ? names.elements : undefined;
}

function targetOf(node: ts.ImportDeclaration | ts.ExportDeclaration): string {
  const { fileName } = node.getSourceFile();
  const path = node.moduleSpecifier?.getText().slice(1, -1);
  if (path === undefined) return fileName;
  return path.startsWith(".")
    ? posix.join(fileName, "..", path)
    : `${path.replace("@rivulet/sdk", SDK)}/index.ts`;
}

export function nameOf(node: ts.Node): string {
  return ts.isConstructorDeclaration(node)
    ? "constructor"
    : ((node as ts.NamedDeclaration).name?.getText() ?? "");
}

/** The public members of an interface or a class, without those it inherits. */
export function membersOf(node: ts.Node): ts.Node[] {
  if (!ts.isInterfaceDeclaration(node) && !ts.isClassDeclaration(node)) return [];
  return [...node.members].filter((member) => /^["\w]/.test(nameOf(member)));
}

/** The first paragraph and the tags of the doc comment, on one line. */
export function commentOf(node: ts.Node): string {
  const [, text = ""] = /^(?:.*\n)? *\/\*\*(.*)\*\/\s*$/s.exec(textBefore(node)) ?? [];
  return text
    .replace(/\n *\*\n[^@]*/, "\n")
    .replace(/\s*\n *\*? */g, " ")
    .replace(/@throws( RivuletError)?/g, "Throws")
    .replace(/@param (\w+)/g, "`$1`:")
    .replaceAll("@returns", "Returns")
    .trim();
}

/** Line comments above a member begin a section: the first is its heading, the others are its introduction. */
export function sectionAt(node: ts.Node): string[] {
  const [heading, ...lines] = textBefore(node).match(/(?<=^ *\/\/ ).*/gm) ?? [];
  return heading ? [`## ${heading}`, lines.join(" ")] : [];
}

function textBefore(node: ts.Node): string {
  const commented = ts.isVariableDeclaration(node) ? node.parent.parent : node;
  return commented.getFullText().slice(0, commented.getLeadingTriviaWidth());
}
