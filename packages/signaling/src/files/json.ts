import { getNodeValue, type Node, type ParseError, parseTree, printParseErrorCode } from "jsonc-parser";

/** One member of an object, with the line in which it is written. */
export interface JsonMember {
  readonly name: string;
  readonly value: unknown;
  readonly line: number;
  /** Those of the value; none when it is no object. */
  readonly members: readonly JsonMember[];
}

export interface SavedJson {
  readonly value: unknown;
  /** The members of the outermost object, with those that are written twice; undefined for another value. */
  readonly members: readonly JsonMember[] | undefined;
}

/**
 * Reads JSON that people write by hand, with comments, and with a comma after the last entry.
 * @throws SyntaxError whose message completes “… is not JSON”. It quotes nothing, as the text may contain secrets.
 */
export function readSavedJson(text: string): SavedJson {
  const faults: ParseError[] = [];
  const root = parseTree(text, faults, { allowTrailingComma: true });
  const [first] = faults;
  if (first || !root) throw new SyntaxError(first ? describe(text, first) : "at all");
  const members = root.type === "object" ? membersOf(root, lineCounter(text)) : undefined;
  return { value: getNodeValue(root), members };
}

function membersOf({ type, children = [] }: Node, lineOf: (offset: number) => number): JsonMember[] {
  if (type !== "object") return [];
  return children.flatMap(({ offset, children: [name, value] = [] }) => {
    if (!name || !value) return [];
    const line = lineOf(offset);
    return [
      { name: String(name.value), value: getNodeValue(value), line, members: membersOf(value, lineOf) },
    ];
  });
}

/** Gives the lines, from 1, of rising offsets. The text is read once, however many members it has. */
function lineCounter(text: string): (offset: number) => number {
  let line = 1;
  let at = 0;
  return (offset) => {
    for (; at < offset; at++) if (text[at] === "\n") line += 1;
    return line;
  };
}

const CAUSES: Readonly<Record<ReturnType<typeof printParseErrorCode>, string>> = {
  InvalidSymbol: "expected a string in double quotes, a number, true, false or null",
  InvalidNumberFormat: "a number is malformed",
  PropertyNameExpected: "a name in double quotes is missing",
  ValueExpected: "a value is missing",
  ColonExpected: "a colon is missing between a name and its value",
  CommaExpected: "a comma is missing after a value",
  CloseBraceExpected: "a } is missing",
  CloseBracketExpected: "a ] is missing",
  EndOfFileExpected: "there is content outside the outermost { }",
  InvalidCommentToken: "a comment must begin with // or be enclosed in /* and */",
  UnexpectedEndOfComment: "a comment that begins with /* does not end",
  UnexpectedEndOfString: "the closing double quote of a string is missing",
  UnexpectedEndOfNumber: "a number is malformed",
  InvalidUnicode: "a backslash must be doubled; paths may use / instead",
  InvalidEscapeCharacter: "a backslash must be doubled; paths may use / instead",
  InvalidCharacter: "a string contains a tab or another control character",
  "<unknown ParseErrorCode>": "something is malformed",
};

/** What people often write that is not JSON, by how it begins. */
const HABITS: readonly (readonly [begins: RegExp, cause: string])[] = [
  [/^-----BEGIN|^```/, "this is PEM or a Markdown code fence"],
  [/^['`\u2018-\u201f\u00ab\u00bb]/, 'only " is allowed as a quote'],
  [/^#/, "a comment must begin with //, not with #"],
  [/^[=;]/, "use a colon between name and value, and a comma between entries"],
  [/^(true|false|null)\b/i, "true, false and null must be lower case"],
  [/^[\d_+.]/, "a number must have digits only, without separators"],
  [/^[\w-]+\s*[:=]/, "a name must be in double quotes"],
  [/^[a-z/]/i, "a string must be in double quotes"],
  [/^[^\x20-\x7e]/, "there is an invisible character, such as a no-break space"],
];

/** Completes the sentence “… is not JSON”. */
function describe(text: string, { error, offset }: ParseError): string {
  if (text.trim() === "") return "but empty";
  const code = printParseErrorCode(error);
  const isForeign = code === "InvalidSymbol" || code === "PropertyNameExpected";
  const habit = isForeign ? HABITS.find(([begins]) => begins.test(text.slice(offset)))?.[1] : undefined;
  // The comma belongs after the value before this place, which may be some lines up.
  const at = code === "CommaExpected" ? text.slice(0, offset).trimEnd().length : offset;
  return `in line ${lineCounter(text)(at)}: ${habit ?? CAUSES[code]}`;
}
