// A reporter for node:test: failures in full, what the tests printed and measured, and a last line `N passed, N failed`.
import { readFileSync } from "node:fs";
import { SourceMap, type SourceMapping } from "node:module";
import { relative } from "node:path";
import type { TestEvent } from "node:test/reporters";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";

const isVerbose = process.env.RIVULET_TEST_VERBOSE === "1";
/** Node's own closing counts, which come as diagnostics too. */
const SUMMARY = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) /;

/** The name of an empty suite that follows each file's, and is no test. */
export const END_OF_FILE = "(end of file)";

type Failure = Error & { readonly failureType?: string };

export default async function* report(events: AsyncIterable<TestEvent>) {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  /** The names from the outermost suite, which is called as its file, to what runs now. */
  let names: string[] = [];
  const pathOf = ({ nesting, name }: { nesting: number; name: string }) =>
    [...names.slice(0, nesting), name].join(" › ");
  // A test that only holds others is announced after them and not counted.
  let deepest: boolean[] = [];
  for await (const { type, data } of events) {
    if (data && "name" in data && data.name === END_OF_FILE) continue;
    if (type === "test:start") names = [...names.slice(0, data.nesting), data.name];
    if (type === "test:stdout" || type === "test:stderr") yield data.message;
    if (type === "test:diagnostic" && !SUMMARY.test(data.message)) yield `ℹ ${data.message}\n`;
    if (type !== "test:pass" && type !== "test:fail") continue;
    const isParent = deepest[data.nesting + 1] === true;
    deepest = deepest.slice(0, data.nesting + 1);
    deepest[data.nesting] = true;
    // Node passes a file in which no test ran, which a typing error can cause.
    const isEmptyFile = type === "test:pass" && data.nesting === 0 && !isParent;
    const error = type === "test:fail" ? data.details.error : undefined;
    const failure: Failure | undefined = isEmptyFile ? new Error("No test ran.") : error;
    if (failure && data.todo === undefined && failure.failureType !== "subtestsFailed") {
      counts.failed++;
      yield `✖ ${pathOf(data)}\n${explain(failure)}\n\n`;
    } else if (isParent || failure) continue;
    else if (data.skip !== undefined || data.todo !== undefined) counts.skipped++;
    else if (data.details.type !== "suite") {
      counts.passed++;
      if (isVerbose) yield `✔ ${(data.details.duration_ms / 1000).toFixed(1)} s  ${pathOf(data)}\n`;
    }
  }
  const skipped = counts.skipped === 0 ? "" : `, ${counts.skipped} skipped`;
  yield `${counts.passed} passed, ${counts.failed} failed${skipped}\n`;
}

function explain(failure: Failure) {
  const text = inspect(failure.cause ?? failure, { depth: 8 }).replace(/^ *at .*node:internal\/.*\n/gm, "");
  return inSources(text).replace(/^/gm, "    ");
}

/** A stack's lines name compiled files; people know the sources. */
function inSources(text: string) {
  return text.replace(/(file:\/\/\S+?\.mjs):(\d+):(\d+)/g, (place, url, line, column) => {
    const entry = maps.getOrInsertComputed(url, readMap)?.findEntry(line - 1, column - 1) ?? {};
    if (!("originalSource" in entry)) return place;
    const { originalSource, originalLine, originalColumn } = entry as SourceMapping;
    const source = relative(process.cwd(), fileURLToPath(new URL(originalSource, url)));
    return `${source}:${originalLine + 1}:${originalColumn + 1}`;
  });
}

const maps = new Map<string, SourceMap | undefined>();

function readMap(url: string) {
  try {
    return new SourceMap(JSON.parse(readFileSync(fileURLToPath(`${url}.map`), "utf8")));
  } catch {
    return undefined;
  }
}
