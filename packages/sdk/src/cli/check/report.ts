import type { Writable } from "node:stream";
import { jsonLine, printable } from "../output.ts";
import { CHECK_IDS, type Result, type Status } from "./checklist.ts";

type Screen = Writable & { readonly isTTY?: boolean; readonly columns?: number; hasColors?(): boolean };

/** A site chooses what is quoted, and so how long it is. */
const MAX_TEXT_LENGTH = 1000;
/** Shorter secrets would match ordinary words. */
const MIN_SECRET_LENGTH = 4;

const STATUS_WIDTH = "warning  ".length;
const ID_WIDTH = Math.max(...CHECK_IDS.map((id) => id.length)) + 2;
/** On a narrower screen, messages go below their ids. */
const MIN_TABLE_COLUMNS = 70;

/** SGR parameters. */
const STYLES: Readonly<Record<Status, string>> = { ok: "32", warning: "33", failed: "1;31", skipped: "2" };

/** Without these secrets, and without the passwords and queries of URLs, which may hold signatures. */
export function redacted(text: string, secrets: Iterable<string>): string {
  let rest = text;
  for (const secret of secrets)
    if (secret.length >= MIN_SECRET_LENGTH)
      for (const form of [secret, new URLSearchParams({ "": secret }).toString().slice(1)])
        rest = rest.replaceAll(form, "…");
  const cut = rest.length > MAX_TEXT_LENGTH ? `${rest.slice(0, MAX_TEXT_LENGTH).replace(/\S*$/, "")}…` : rest;
  return cut.replace(/(:\/\/|:)[^\s/"]*@/g, "$1").replace(/\?(?!transport=)[^\s"]*[^\s".,:]/g, "");
}

/** Prints results for people, or as lines of JSON. */
export class Report {
  readonly counts: Record<Status, number> = { ok: 0, warning: 0, failed: 0, skipped: 0 };
  readonly #screen: Screen;
  readonly #isJson: boolean;
  readonly #secrets: ReadonlySet<string>;

  constructor(
    screen: Screen,
    { json, secrets }: { readonly json: boolean; readonly secrets: ReadonlySet<string> },
  ) {
    this.#screen = screen;
    this.#isJson = json;
    this.#secrets = secrets;
  }

  add({ id, status, blockedBy, ...texts }: Result): void {
    this.counts[status]++;
    const message = redacted(texts.message, this.#secrets);
    const fix = texts.fix && redacted(texts.fix, this.#secrets);
    if (this.#isJson) return this.#write(jsonLine({ type: "check", id, status, message, fix, blockedBy }));

    // Also in a pipe, because CI logs interpret escape sequences.
    const paragraphs = [message, ...(fix ? [`Fix: ${fix}`] : [])].map(printable);
    const head = this.#styled(status, status) + " ".repeat(STATUS_WIDTH - status.length);
    const columns = (this.#screen.isTTY && this.#screen.columns) || undefined;
    if (columns === undefined) return this.#write(head + id.padEnd(ID_WIDTH) + paragraphs.join(" "));
    const isTable = columns >= MIN_TABLE_COLUMNS;
    const indent = isTable ? STATUS_WIDTH + ID_WIDTH : 2;
    const lines = paragraphs
      .flatMap((text) => wrapped(text, columns - indent))
      .map((line) => (status === "skipped" ? this.#styled(status, line) : line));
    const first = isTable ? id.padEnd(ID_WIDTH) + lines.shift() : id;
    this.#write([head + first, ...lines.map((line) => " ".repeat(indent) + line)].join("\n"));
  }

  end(): void {
    const { ok, warning, failed, skipped } = this.counts;
    if (this.#isJson) return this.#write(jsonLine({ type: "summary", ...this.counts }));
    const counts = `${failed} failed, ${warning} ${warning === 1 ? "warning" : "warnings"}, ${ok} ok, ${skipped} skipped`;
    this.#write(`\n${this.#styled(failed > 0 ? "failed" : warning > 0 ? "warning" : "ok", counts)}`);
  }

  /** Node's `hasColors` honours NO_COLOR and TERM. */
  #styled(status: Status, text: string): string {
    return this.#screen.hasColors?.() ? `\x1b[${STYLES[status]}m${text}\x1b[0m` : text;
  }

  #write(line: string): void {
    this.#screen.write(`${line}\n`);
  }
}

/** Breaks between words only, so that URLs and hashes can be copied. */
function wrapped(text: string, width: number): string[] {
  return text.match(new RegExp(`\\S.{0,${Math.max(0, width - 1)}}(?= |$)|\\S+`, "g")) ?? [""];
}
