// Time until Rivulet is ready on a site of 100,000 files, ÷ that on a site of 100.
import { createHash } from "node:crypto";
import { splitManifest } from "#sdk/cli/manifest-split.ts";
import { formatResource, joinManifest } from "#sdk/content/manifest.ts";
import { partPath } from "#sdk/content/manifest-parts.ts";
import { blankPage, openStage, type Stage } from "../test/support/pages/stage.ts";
import { medianAndRange, metric, printTable } from "./support/results.ts";

const RUNS = 7;
/** The origin's time to first byte and bandwidth: 50 Mbit/s. */
const LINE = { latencyMs: 40, bytesPerSecond: 6_250_000 };
const SITES = {
  small: { files: 100, isSplit: false },
  split: { files: 100_000, isSplit: true },
  whole: { files: 100_000, isSplit: false },
} as const;
type Name = keyof typeof SITES;
const NAMES = Object.keys(SITES) as Name[];

/** From the navigation's start, ms: until `ready`, and until the page has one listed file. */
type Times = Record<"readyMs" | "firstFileMs", number>;

const pathOf = (file: number): string =>
  `albums/${String(Math.floor(file / 50)).padStart(4, "0")}/photo-${String(file % 50).padStart(2, "0")}.jpg`;
const bytesOf = (file: number): Buffer => Buffer.from(pathOf(file).repeat(40));

function publish({ origin, signalUrl }: Stage, name: Name): void {
  const { files, isSplit } = SITES[name];
  const paths = Array.from({ length: files }, (_, file) => pathOf(file));
  const lines = paths.map((path, file) => {
    const bytes = bytesOf(file);
    const hash = createHash("sha256").update(bytes).digest();
    const sizes = { sizeBytes: bytes.length, pieceBytes: 65_536 };
    return formatResource({ path, ...sizes, mediaType: "image/jpeg", root: hash, hashes: hash });
  });
  const parts = isSplit ? splitManifest(paths, lines) : [];
  for (const { id, bytes } of parts) origin.files.set(`/${name}/${partPath(id)}`, bytes);
  const manifest = joinManifest({ base: undefined, parts }, isSplit ? [] : lines);
  origin.files.set(`/${name}/rivulet.json`, Buffer.from(manifest));
  origin.files.set(`/${name}/${pathOf(0)}`, bytesOf(0));
  const tag = blankPage(signalUrl, "", { hasDefaults: true }).replace("/rivulet.json", "rivulet.json");
  const script = `<script>
    window.times = Rivulet.current.ready.then(async () => {
      const readyMs = performance.now();
      await (await Rivulet.current.fetch("${pathOf(0)}")).arrayBuffer();
      const firstFileMs = performance.now();
      if (!(await Rivulet.current.lookUp("${pathOf(0)}"))) throw new Error("The file is not listed.");
      return { readyMs, firstFileMs };
    });
  </script>`;
  origin.files.set(`/${name}/index.html`, Buffer.from(tag + script));
}

const stage = await openStage({ sizes: {}, compress: true, ...LINE });
const measured: Record<Name, Times[]> = { small: [], split: [], whole: [] };
try {
  for (const name of NAMES) publish(stage, name);
  // The first round warms up the browser and the origin.
  for (let run = 0; run <= RUNS; run++)
    for (const name of NAMES) {
      const viewer = await stage.open(`/${name}/index.html`);
      const times = (await viewer.page.evaluate("window.times")) as Times;
      if (run > 0) measured[name].push(times);
      await viewer.close();
    }
} finally {
  await stage.close();
}

const ratios = (name: Name, field: keyof Times): number[] =>
  measured[name].map((times, run) => times[field] / (measured.small[run] as Times)[field]);
printTable(
  ["Manifest", "ready, ms", "÷ small", "first file ÷ small"],
  NAMES.map((name) => [
    `${SITES[name].files} files${SITES[name].isSplit ? ", split" : ""}`,
    medianAndRange(measured[name].map(({ readyMs }) => readyMs)),
    medianAndRange(ratios(name, "readyMs")),
    medianAndRange(ratios(name, "firstFileMs")),
  ]),
);
console.log(
  JSON.stringify({
    bench: "large-site",
    runs: RUNS,
    line: LINE,
    ...metric("readyRatio", ratios("split", "readyMs")),
    ...metric("firstFileRatio", ratios("split", "firstFileMs")),
    ...metric("unsplitReadyRatio", ratios("whole", "readyMs")),
  }),
);
