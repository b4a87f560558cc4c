import { code, item, sentence } from "./markdown.ts";
import { declarationOf, readAll, SDK, SIGNALING } from "./source.ts";

/** A code, perhaps with its HTTP status, and with a comment above it or behind it. Or the heading of a group. */
const ROW =
  /^ +(?:\/\/ (?<heading>.+)|(?:\/\*\*(?<above>[\s\S]*?)\*\/\s+)?(?:\| )?"?(?<name>[a-z][\w-]*)"?(?:: (?<status>\d+))?[,;]?(?: \/\/ (?<behind>.+))?)$/gm;
const HTTP_ERROR = /status: (\d+),\s+body: \{ code: "([\w-]+)".*?(?: \/\/ (.+))?$/gm;

export function errorsPage(): string[] {
  const httpErrors = readAll(SIGNALING).join("").matchAll(HTTP_ERROR);
  return [
    "# Error codes",
    "Each code has its cause, then its fix. To search by symptom, see docs/troubleshooting.md.",
    "## SDK and command line",
    "A [`RivuletError`](api.md) is thrown, rejects a promise, or arrives as a `problem` event, which is not fatal.",
    ...codesOf(`${SDK}/base/errors.ts`, "ErrorCode"),
    "## Signaling server",
    "Sent in an `error` message, or with a rejected WebSocket upgrade. Browsers hide the latter, so read the server's log.",
    ...codesOf(`${SDK}/protocol/signaling/error.ts`, "SIGNAL_ERROR_CODES"),
    "## HTTP endpoints",
    ...Array.from(httpErrors, ([, status, name = "", text]) => entry(name, status, text)),
    "## Manifest service",
    "Sent as JSON with `code` and `message`. A page reports them as `manifest-unreachable`.",
    ...codesOf(`${SIGNALING}/services/manifests/common/failure.ts`, "STATUSES"),
  ];
}

function codesOf(file: string, list: string): string[] {
  return Array.from(declarationOf(file, list).getText().matchAll(ROW), ({ groups = {} }) => {
    const { heading, above, name = "", status, behind } = groups;
    if (heading) return `### ${sentence(heading).slice(0, -1)}`;
    return entry(name, status, above?.replace(/\s*\n *\*? */g, " ").trim() ?? behind);
  });
}

function entry(name: string, status: string | undefined, text = ""): string {
  if (!/\. .+\.$/.test(text))
    throw new Error(`The error code ${name} needs a comment of two sentences: its cause and its fix.`);
  return item(status ? `${code(name)} (${status})` : code(name), text);
}
