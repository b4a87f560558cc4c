import { validateHeaderName, validateHeaderValue } from "node:http";
import { ifValid, invalid } from "../json/read.ts";
import { originText } from "./option-kinds.ts";

/** The request headers for each origin, with their names in lower case. */
export type OriginCredentials = ReadonlyMap<string, Readonly<Record<string, string>>>;

/** Reads `{"https://cdn.example": {"Authorization": "Bearer …"}}`. Undefined for anything else: errors would quote it. */
export function readOriginCredentials(text: string): OriginCredentials | undefined {
  return ifValid(() => {
    const credentials = new Map<string, Record<string, string>>();
    // An origin with a path would suggest that the headers are sent only there.
    for (const [origin, headers] of entriesOf(JSON.parse(text)))
      credentials.set(originText(origin) ?? invalid(), Object.fromEntries(entriesOf(headers).map(headerOf)));
    return credentials.size > 0 ? credentials : undefined;
  });
}

function entriesOf(value: unknown): [string, unknown][] {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw new TypeError("No object.");
  return Object.entries(value);
}

function headerOf([name, value]: [string, unknown]): [string, string] {
  if (typeof value !== "string") throw new TypeError("No string.");
  validateHeaderName(name);
  validateHeaderValue(name, value);
  return [name.toLowerCase(), value];
}
