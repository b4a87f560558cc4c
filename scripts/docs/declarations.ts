import ts from "@typescript/typescript6";
import { code, item } from "./markdown.ts";
import { commentOf, membersOf, nameOf } from "./source.ts";

/** A declaration under the name by which it is exported. */
export type Named = readonly [name: string, node: ts.Node];

/** A longer type says less than its comment, and an editor shows it. */
const MAX_TYPE_LENGTH = 50;
const NO_RESULT = /^(void|\(\) => void|)$/;
const PRIMITIVE = /^((string|number|boolean)( \| undefined)?|)$/;

/** Types that few programs handle. They get one line, which links to their source. */
const MINOR = new Set(
  `AudienceSelection AudienceStatus BackplaneEvents DashPlayer LibraryEntry Line MemoryHub MessageInfo PanelSource PeerStats
  PlayerState ResourceStats RivuletOptions RoomLink SearchHit SegmentDetails SegmentSource ShakaLibrary ShakaPlayer SharedFile
  ShareLink SharePeer SignalingStats Surroundings VideojsLibrary VideojsPlayer`.split(/\s+/),
);
const MAX_INLINE_MEMBERS = 6;

/** Members of `Rivulet` for player integrations. They are only named. */
const PLUMBING = /^(authHeaders|bypassed|keep|pausePrefetch)$/;

/** Functions, then a section for each type whose members have comments, then the other types. */
export function described(declarations: readonly Named[]): string[] {
  const large = declarations.filter(([name, node]) => !MINOR.has(name) && membersOf(node).some(commentOf));
  const functions = declarations.filter(([, node]) => ts.isFunctionDeclaration(node));
  const others = declarations.filter((one) => !large.includes(one) && !functions.includes(one));
  return [
    ...functions.map(([name, node]) => item(code(signatureOf(name, node)), commentOf(node))),
    ...large.flatMap(section),
    others.length > 0 ? "## Other types" : "",
    ...others.map(([name, node]) => item(linked(signatureOf(name, node), node), summaryOf(node))),
  ];
}

function section([name, node]: Named): string[] {
  const explained = membersOf(node).filter((member) => commentOf(member) && !PLUMBING.test(nameOf(member)));
  const others = membersOf(node).filter((member) => !explained.includes(member));
  const names = others.map((member) =>
    code(nameOf(member) + (ts.isMethodDeclaration(member) || ts.isMethodSignature(member) ? "()" : "")),
  );
  return [
    `## ${linked(name, node)}`,
    summaryOf(node),
    ...explained.map((member) => item(code(signatureOf(nameOf(member), member)), commentOf(member))),
    names.length > 0 ? `Also ${names.join(", ")}.` : "",
  ];
}

function linked(text: string, node: ts.Node): string {
  return `[${code(text)}](../../${node.getSourceFile().fileName})`;
}

function summaryOf(node: ts.Node): string {
  return `${commentOf(node)} ${basesOf(node)}`.trim();
}

function basesOf(node: ts.Node): string {
  const bases = ts.isInterfaceDeclaration(node) ? node.heritageClauses?.[0]?.types : undefined;
  return bases ? `Extends ${bases.map((base) => code(base.getText())).join(" and ")}.` : "";
}

function signatureOf(name: string, node: ts.Node): string {
  const members = membersOf(node).map((member) => nameOf(member) + optionalMark(member));
  if (members.length > 0 && members.length <= MAX_INLINE_MEMBERS) return `${name} {${members.join(", ")}}`;
  const head = `${node.getText().startsWith("static ") ? "static " : ""}${name}${optionalMark(node)}`;
  const isCalled = ts.isFunctionLike(node) && !ts.isGetAccessor(node);
  const parameters = isCalled ? `(${node.parameters.map(parameterOf).join(", ")})` : "";
  const type = typeOf(node);
  const isShown = !(isCalled ? NO_RESULT : PRIMITIVE).test(type) && type.length <= MAX_TYPE_LENGTH;
  return head + parameters + (isShown ? `${ts.isTypeAliasDeclaration(node) ? " =" : ":"} ${type}` : "");
}

function parameterOf(node: ts.ParameterDeclaration): string {
  const name = (ts.isIdentifier(node.name) ? node.name.text : "options") + optionalMark(node);
  const type = typeOf(node);
  return /^\w+(Options|Init|Source|State)\b/.test(type) ? `${name}: ${type}` : name;
}

function optionalMark(node: ts.Node): string {
  return (node as ts.PropertySignature).questionToken || (ts.isParameter(node) && node.initializer)
    ? "?"
    : "";
}

/** The declared type on one line, without what callers do not depend on. */
export function typeOf(node: ts.Node): string {
  const text = ((node as ts.PropertySignature).type?.getText() ?? "")
    .replace(/\/\*.*?\*\/|\/\/ [^\n]*|\breadonly /gs, "")
    .replace(/Readonly<(Record<.+?>)>/g, "$1")
    .replace(/\s+/g, " ")
    .replace(/^ ?\| |(?<=[({]) |[;,]? (?=[)}])/g, "");
  return optionalMark(node) ? text.replace(/ \| undefined$/, "") : text;
}
