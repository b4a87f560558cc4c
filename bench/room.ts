// Rooms against trystero and PeerJS: join latency with 2 and 10 members, and a 10 MB broadcast to 4 members.
import { parseArgs } from "node:util";
import { positiveInteger, readArguments, someOf } from "./support/arguments.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";
import { CASES, type Case, RUNS, type Times } from "./support/room/cases.ts";
import { LIBRARIES, type Library } from "./support/room/libraries.ts";
import { type BenchStage, openBenchStage } from "./support/room/stage.ts";

const USAGE = `npm run bench -- room [CASE…] [OPTIONS]: by default all of ${CASES.join(", ")}.
Options:
  --only LIBRARY  ${LIBRARIES.join(", ")}; several separated by commas (all three)
  --rounds N      number of rounds (9)`;

const { cases, libraries, rounds } = readArguments(() => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { only: { type: "string" }, rounds: { type: "string", default: "9" } },
  });
  return {
    cases: someOf(positionals.length > 0 ? positionals.join() : undefined, CASES),
    libraries: someOf(values.only, LIBRARIES),
    rounds: positiveInteger(values.rounds),
  };
}, USAGE);

/** Of one round; without `times` it failed. */
interface Result {
  readonly library: Library;
  readonly times?: Times;
}

async function measure(stage: BenchStage, name: Case, library: Library): Promise<Result> {
  try {
    const times = await stage.inNewRoom(library, RUNS[name]);
    console.log(name, library, ...Object.entries(times).map(([field, ms]) => `${field}=${ms.toFixed(0)}`));
    return { library, times };
  } catch (error) {
    console.log(name, library, `failed: ${error}`);
    return { library };
  }
}

function report(results: readonly Result[]): void {
  const fields = [...new Set(results.flatMap(({ times }) => Object.keys(times ?? {})))];
  const of = (library: Library) => results.filter((result) => result.library === library);
  const values = (library: Library, field: string) =>
    of(library).flatMap(({ times }) => times?.[field] ?? []);
  const failed = (library: Library) => of(library).filter(({ times }) => !times).length;
  printTable(
    ["median (least–most)", ...libraries],
    [
      ...fields.map((field) => [
        field,
        ...libraries.map((library) => medianAndRange(values(library, field), 0)),
      ]),
      ["failed", ...libraries.map(failed)],
    ],
  );
  const summary = libraries.map((library) => [
    library,
    Object.assign(
      { failed: failed(library) },
      ...fields.map((field) => metric(field, values(library, field))),
    ),
  ]);
  console.log(JSON.stringify({ bench: "room", rounds, ...Object.fromEntries(summary) }));
}

const stage = await openBenchStage(libraries);
const results: Result[] = [];
try {
  console.log("Warm-up, not counted:");
  for (const library of libraries) await measure(stage, "two", library);
  for (let round = 0; round < rounds; round++) {
    console.log(`Round ${round + 1} of ${rounds}:`);
    const first = round % libraries.length;
    const inTurn = [...libraries.slice(first), ...libraries.slice(0, first)];
    for (const name of cases) for (const library of inTurn) results.push(await measure(stage, name, library));
  }
} finally {
  await stage.close();
}
report(results);
// PeerJS's server has timers that cannot be stopped.
process.exit(results.every(({ times }) => times) ? 0 : 1);
