// Draws the chart of bench/README.md. Saved bench outputs, given as files, first replace the results in bench/charted.json.
import { readFileSync, writeFileSync } from "node:fs";
import { readArguments } from "./support/arguments.ts";
import { type Charted, drawChart, withOutput } from "./support/bar-chart.ts";

const RESULTS = new URL("./charted.json", import.meta.url);
const IMAGE = new URL("../docs/images/bench.svg", import.meta.url);

const { charted, svg } = readArguments(() => {
  let all: Charted = JSON.parse(readFileSync(RESULTS, "utf8"));
  for (const file of process.argv.slice(2)) all = withOutput(all, readFileSync(file, "utf8"));
  return { charted: all, svg: drawChart(all) };
}, "npm run bench -- chart [FILE…]: each file is the saved output of vod, main-thread, share or signaling.");

writeFileSync(RESULTS, `${JSON.stringify(charted, undefined, 2)}\n`);
writeFileSync(IMAGE, svg);
console.log(JSON.stringify({ bench: "chart", picture: "docs/images/bench.svg", ...charted }));
