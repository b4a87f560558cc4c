// npm run results: see bench/README.md.
import { availableParallelism } from "node:os";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { oneOf, readArguments } from "../support/arguments.ts";
import { DATA_FILE, isPublishable, latestResults, PENDING_FILE, type Result, saveResults } from "./data.ts";
import { commandOf, MEASUREMENTS, type Measurement, TRACES } from "./measurements.ts";
import { writeResultPages } from "./pages.ts";
import { measure } from "./run.ts";
import { currentSubject, packageVersion, sourceHash } from "./subject.ts";

const USAGE = `npm run results -- [NAME…] [--traces FOLDER] [--list]

Measures what ${DATA_FILE} lacks for this source, or the named measurements, and writes the pages.
  --traces FOLDER  the recorded downlinks: see bench/README.md
  --list           only list the measurements, with their state and their command`;

const { names, traces, isList } = readArguments(() => {
  const options = { traces: { type: "string" }, list: { type: "boolean" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  return {
    names: positionals.map((name) => oneOf(name, Object.keys(MEASUREMENTS))),
    traces: values.traces && resolve(process.env.INIT_CWD ?? "", values.traces),
    isList: values.list,
  };
}, USAGE);

const all = Object.entries(MEASUREMENTS);
const [version, source] = [packageVersion(), sourceHash()];
const earlier = latestResults();

try {
  if (isList)
    for (const [name, one] of all) say(name, `${stateOf(one, earlier[name]).padEnd(10)} ${commandOf(one)}`);
  else {
    await measureAll();
    const due = Object.values(latestResults()).filter((result) => !isPublishable(result, source)).length;
    if (due === 0) writeResultPages();
    else console.log(`Outdated or saturated results: ${due}. The new ones wait in ${PENDING_FILE}.`);
  }
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 1;
}

function stateOf(
  measurement: Measurement,
  result?: Result,
): "missing" | "outdated" | "saturated" | "measured" {
  if (!result) return "missing";
  const isSameRun = result.command === commandOf(measurement) && result.seeds === measurement.seeds;
  if (!isSameRun || result.version !== version || result.source !== source) return "outdated";
  return result.saturated ? "saturated" : "measured";
}

async function measureAll(): Promise<void> {
  const subject = currentSubject();
  const due = all.filter(([name, one]) =>
    names.length > 0 ? names.includes(name) : stateOf(one, earlier[name]) !== "measured",
  );
  const lane = async (waiting: Iterable<(typeof due)[number]>): Promise<void> => {
    for (const [name, measurement] of waiting) {
      say(name, commandOf(measurement));
      try {
        if (!traces && measurement.args.includes(TRACES)) throw new Error("It needs --traces FOLDER.");
        const { figures, ...run } = await measure(name, measurement, traces ?? "");
        save(name, { ...run, ...subject, figures });
        if (run.saturated) throw new Error(`${run.saturated} Run it on a quieter or faster machine.`);
        say(name, `measured in ${run.seconds} s`);
      } catch (error) {
        say(name, (error as Error).message);
        process.exitCode = 1;
      }
    }
  };
  await lane(due.filter(([, { script }]) => script === "bench"));
  const simulations = due.filter(([, { script }]) => script === "sim").values();
  await Promise.all(Array.from({ length: availableParallelism() }, () => lane(simulations)));
}

/** Keeps the order of the list, and drops what is no longer on it. */
function save(name: string, result: Result): void {
  const results = { ...latestResults(), [name]: result };
  saveResults(
    Object.fromEntries(all.flatMap(([one]) => (results[one] ? [[one, results[one]]] : []))),
    source,
  );
}

function say(name: string, text: string): void {
  console.log(`${name.padEnd(22)} ${text}`);
}
