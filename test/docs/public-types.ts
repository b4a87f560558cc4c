// TypeScript 7 has no stable API for its parser.
import ts from "@typescript/typescript6";
import { read } from "./pages.ts";

/** A declaration or member. Overloads and namesakes have one each. */
export interface Declared {
  readonly name: string;
  /** What follows the name and its type parameters, such as `(url: string): boolean` or `= 32`. */
  readonly signature: string;
  /** Of an interface or a class, without those it inherits. */
  readonly members?: readonly Declared[];
}

export interface PublicTypes {
  /** The names that each entry point exports. A global is named `window.NAME`. */
  readonly exports: ReadonlyMap<string, readonly string[]>;
  /** An aliased export is listed under both names. */
  readonly declarations: readonly Declared[];
}

/** Reads a package's report in test/api, which another test compares with the build. */
export function publicTypesOf(name: string): PublicTypes {
  const report = ts.createSourceFile(
    "report.d.ts",
    read(`test/api/${name}.txt`),
    ts.ScriptTarget.ES2022,
    true,
  );
  const declarations = report.statements.flatMap(declaredBy);
  const exports = new Map<string, string[]>();
  for (const module of report.statements.filter(ts.isModuleDeclaration)) {
    const globals = bodyOf(module)
      .filter(ts.isModuleDeclaration)
      .flatMap(bodyOf)
      .flatMap(declaredBy)
      .map((global) => ({ ...global, name: `window.${global.name}` }));
    const specifiers = bodyOf(module)
      .filter(ts.isExportDeclaration)
      .flatMap(({ exportClause }) =>
        exportClause && ts.isNamedExports(exportClause) ? exportClause.elements : [],
      );
    const aliases = specifiers.flatMap(({ name, propertyName }) =>
      declarations
        .filter((one) => one.name === propertyName?.text)
        .map((one) => ({ ...one, name: name.text })),
    );
    declarations.push(...globals, ...aliases);
    exports.set(module.name.text, [
      ...specifiers.map(({ name }) => name.text),
      ...globals.map(({ name }) => name),
    ]);
  }
  return { exports, declarations };
}

function bodyOf({ body }: ts.ModuleDeclaration): readonly ts.Statement[] {
  return body && ts.isModuleBlock(body) ? body.statements : [];
}

function declaredBy(node: ts.Node): Declared[] {
  if (ts.isVariableStatement(node)) return node.declarationList.declarations.flatMap(declaredBy);
  if (ts.isConstructorDeclaration(node))
    return [{ name: "constructor", signature: node.getText().replace("constructor", "") }];
  const { name, typeParameters } = node as ts.NamedDeclaration &
    Pick<ts.InterfaceDeclaration, "typeParameters">;
  // This leaves out `#private`, computed names and index signatures.
  if (ts.isModuleDeclaration(node) || !name || !(ts.isIdentifier(name) || ts.isStringLiteral(name)))
    return [];
  if (ts.isInterfaceDeclaration(node) || ts.isClassDeclaration(node))
    return [{ name: name.text, signature: "", members: [...node.members].flatMap(declaredBy) }];
  const text = node.getSourceFile().text;
  const start = typeParameters ? text.indexOf(">", typeParameters.end) + 1 : name.end;
  const signature = text.slice(start, node.end);
  return [{ name: name.text, signature: ts.isGetAccessor(node) ? signature.replace("()", "") : signature }];
}
