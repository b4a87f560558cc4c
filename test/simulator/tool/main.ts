import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isMainThread } from "node:worker_threads";
import { second } from "#sdk/base/time.ts";
import { switchOff } from "../ablation/switches.ts";
import { serveWorlds } from "../audience/jobs.ts";
import { SCENARIOS } from "../scenarios/all.ts";
import { type Arguments, readArguments } from "./arguments.ts";
import { chart } from "./chart.ts";
import { jsonLine, table } from "./result-text.ts";
import { shownProgress } from "./shown-progress.ts";

const options = readArguments(process.argv.slice(2), SCENARIOS);
if (!isMainThread) serveWorlds();
else if ("problem" in options) {
  if (options.problem) console.error(options.problem);
  const list = SCENARIOS.map(({ name, about }) => `  ${name.padEnd(15)} ${about}`).join("\n");
  console.log(
    `npm run sim -- SCENARIO [--seed N] [--peers N] [--pairs PERCENT] [--without RULES] [--out DIR], where SCENARIO is one of:\n${list}`,
  );
  console.log(`The video scenarios take a ladder, such as --kbit 800,2500,5000.
event, evening and few also take --up MBIT, --segment SECONDS and --seconds N. event takes --origin MBIT,
  --homes city|continent|far|mixed, --hashes service|manifest and --scripts cdn|origin. evening takes --fades on|off.
traces takes --traces FILE or --links slow|bursty|step, and --video live|vod, --segment SECONDS and --seconds N.
catalogue takes --minutes N, the length of its titles, --seconds N, the time that counts, --watched on|off,
  --quota MIB and --returning PERCENT.
npm run sim -- goals [NAME…] runs worlds of fixed sizes, and fails if one misses a goal. Its --help lists them.
npm run sim -- ablation [--without RULES] [--together] [--trials NAMES] [--seeds N] [--scale N] tries the engine
  without each of its tuning rules.`);
  process.exitCode = 2;
} else await simulate(options);

async function simulate({
  scenario,
  seed,
  peers,
  pairs,
  settings,
  without,
  folder,
}: Arguments): Promise<void> {
  console.log(`${scenario.name}: ${scenario.about}; ${peers} peers, seed ${seed}`);
  if (without.length > 0) console.log(`Without ${without.join(", ")}`);
  switchOff(without);
  const shown = shownProgress(process.stderr);
  const startedAt = performance.now();
  const result = await scenario.run({ seed, peers, pairs, settings, progress: shown.progress });
  shown.stop();
  const { user, system } = process.cpuUsage();
  const finished = {
    scenario,
    seed,
    peers,
    result,
    wallSeconds: (performance.now() - startedAt) / second,
    cpuSeconds: (user + system) / 1e6,
    peakRssBytes: process.resourceUsage().maxRSS * 1024,
  };
  console.log(table(finished));
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${scenario.name}-${peers}-${seed}.svg`);
  writeFileSync(file, result.chart ?? chart(finished));
  console.log(`Chart: ${file}`);
  console.log(jsonLine(finished));
}
