// Load time of a page whose signaling server is down or silent, ÷ that of plain fetch.
import { parseArgs } from "node:util";
import { blankPage, openStage } from "../test/support/pages/stage.ts";
import { startSilentServer } from "../test/support/silent-server.ts";
import { Pace } from "../test/support/test-origin-pace.ts";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";
import { inTurn } from "./support/turns.ts";

const USAGE = "npm run bench -- no-signaling [ROUNDS]: three rounds, unless another number is given.";
const SIZES = Object.fromEntries(Array.from({ length: 9 }, (_, i) => [`image-${i}.png`, 700_000]));
const LATENCY_MS = 25;
/** 5 Mbit/s. */
const BYTES_PER_SECOND = 625_000;
const KINDS = ["plain", "down", "silent"] as const;
type Kind = (typeof KINDS)[number];

/** Fetches all files, and records the time since the navigation. */
const LOADER = `<script>
const rivulet = window.Rivulet?.current;
const get = rivulet ? (url) => rivulet.fetch(url) : (url) => fetch(url);
const names = ${JSON.stringify(Object.keys(SIZES))};
Promise.all(names.map(async (name) => (await get("/assets/" + name)).arrayBuffer())).then(() => {
  window.loadedMs = performance.now();
});
</script>`;

const rounds = readArguments(
  () => positiveInteger(parseArgs({ allowPositionals: true }).positionals[0] ?? "3"),
  USAGE,
);

let pace: Pace | undefined;
const stage = await openStage({ sizes: SIZES, signaling: false, compress: true, paceOf: () => pace });
const silent = await startSilentServer();
const pages: Record<Kind, string> = {
  plain: "<!doctype html><title>plain</title>",
  down: blankPage(stage.signalUrl, "", { hasDefaults: true }),
  silent: blankPage(silent.url, "", { hasDefaults: true }),
};
const timesMs: Record<Kind, number[]> = { plain: [], down: [], silent: [] };
const copies: Record<Kind, number[]> = { plain: [], down: [], silent: [] };
try {
  for (let round = 0; round < rounds; round++)
    for (const kind of inTurn(KINDS, round)) {
      pace = new Pace(LATENCY_MS, BYTES_PER_SECOND);
      stage.origin.files.set("/load.html", Buffer.from(pages[kind] + LOADER));
      stage.origin.log.reset();
      const viewer = await stage.open("/load.html");
      await viewer.page.waitForFunction("window.loadedMs > 0", { timeout: 60_000 });
      timesMs[kind].push(Number(await viewer.page.evaluate("window.loadedMs")));
      copies[kind].push(stage.copies());
      await viewer.close();
    }
} finally {
  await stage.close();
  silent.close();
}

const ratios = (kind: Kind): number[] => timesMs[kind].map((ms, round) => ms / (timesMs.plain[round] ?? ms));
printTable(
  ["Page", "load time, ms", "÷ plain", "copies"],
  KINDS.map((kind) => [
    kind,
    medianAndRange(timesMs[kind], 0),
    medianAndRange(ratios(kind)),
    medianAndRange(copies[kind]),
  ]),
);
console.log(
  JSON.stringify({ ...metric("downRatio", ratios("down")), ...metric("silentRatio", ratios("silent")) }),
);
