/** The results in the chart: for each bench, the fields of its JSON line. */
export type Charted = Readonly<Record<string, Readonly<Record<string, number>>>>;

interface Panel {
  readonly bench: string;
  readonly title: string;
  readonly note: string;
  /** The label of each bar by its field. The first is Rivulet's. */
  readonly bars: Readonly<Record<string, string>>;
  readonly text: (value: number) => string;
}

const PANELS: readonly Panel[] = [
  {
    bench: "vod",
    title: "Origin egress, in copies of the video",
    note: "six viewers; fewer is better",
    bars: {
      copiesPerSegment6: "Rivulet",
      p2pmlCopiesPerSegment6: "P2P Media Loader",
      plainCopiesPerSegment6: "no peers",
    },
    text: (copies) => copies.toFixed(2),
  },
  {
    bench: "main-thread",
    title: "Main-thread CPU time",
    note: "ms while 100 MB arrive; less is better",
    bars: {
      threadMs: "Rivulet",
      inPageThreadMs: "without its worker",
      plainThreadMs: "plain fetch",
    },
    text: (ms) => ms.toFixed(0),
  },
  {
    bench: "share",
    title: "Throughput between two browsers",
    note: "MB/s; more is better",
    bars: {
      pairShareMbPerSecond: "Rivulet",
      pairWebtorrentMbPerSecond: "WebTorrent",
      pairBareMbPerSecond: "bare data channel",
    },
    text: (rate) => rate.toFixed(1),
  },
  {
    bench: "signaling",
    title: "Announces per second",
    note: "one core of the server; more is better",
    bars: {
      announcesPerSecond1000: "Rivulet",
      bittorrentTrackerAnnouncesPerSecond1000: "bittorrent-tracker",
    },
    text: (rate) => `${(rate / 1000).toFixed(1)} k`,
  },
];

/** Imports a bench's output. Throws unless its last line has all results of one panel. */
export function withOutput(charted: Charted, output: string): Charted {
  const last = output.trimEnd().split("\n").at(-1) ?? "";
  const summary = last.startsWith("{") ? JSON.parse(last) : {};
  const panel = PANELS.find(({ bench }) => bench === summary.bench);
  if (!panel) throw new Error("A file does not end with the results of a charted bench.");
  const fields = Object.keys(panel.bars).map((field) => [field, resultOf(panel, summary, field)]);
  return { ...charted, [panel.bench]: Object.fromEntries(fields) };
}

function resultOf({ bench }: Panel, summary: Charted[string] | undefined, field: string): number {
  const value = summary?.[field];
  if (typeof value !== "number")
    throw new Error(`The results of ${bench} lack ${field}: run it with all baselines.`);
  return value;
}

const WIDTH = 380;
const HEIGHT = 150;
const MARGIN = 24;
const LABEL_WIDTH = 144;
const LONGEST_BAR = 150;
const ROW = 26;

const STYLE = `svg{--paper:#f4f6f4;--ink:#13201e;--soft:#566663;--own:#12a38c;--other:#b9c5c1}
@media (prefers-color-scheme:dark){svg{--paper:#141d1c;--ink:#e7efec;--soft:#9fb2ad;--own:#2fc6ac;--other:#465752}}
text{font:14px system-ui,-apple-system,"Segoe UI",Roboto,"DejaVu Sans",sans-serif;fill:var(--ink)}
.paper{fill:var(--paper)}.title{font-size:16px;font-weight:600}.note{fill:var(--soft);font-size:13px}
.own rect{fill:var(--own)}.own text{font-weight:600}.other rect{fill:var(--other)}`;

/** Two panels a row. Bars begin at 0. */
export function drawChart(charted: Charted): string {
  const [width, height] = [2 * WIDTH + MARGIN, Math.ceil(PANELS.length / 2) * HEIGHT + MARGIN / 2];
  const panels = PANELS.map((panel, at) => {
    const [x, y] = [MARGIN + (at % 2) * WIDTH, MARGIN + Math.floor(at / 2) * HEIGHT];
    return `<g transform="translate(${x} ${y})">\n${drawPanel(panel, charted[panel.bench])}\n</g>`;
  });
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img">
<title>Rivulet beside others, each measured in one run</title>
<style>${STYLE}</style>
<rect class="paper" width="${width}" height="${height}" rx="16"/>
${panels.join("\n")}
</svg>
`;
}

function drawPanel(panel: Panel, summary: Charted[string] | undefined): string {
  const bars = Object.entries(panel.bars).map(([field, label]) => ({
    label,
    value: resultOf(panel, summary, field),
  }));
  const most = Math.max(...bars.map(({ value }) => value));
  const rows = bars.map(({ label, value }, at) => {
    const length = Math.round((LONGEST_BAR * value) / most);
    return (
      `<g class="${at === 0 ? "own" : "other"}" transform="translate(0 ${46 + at * ROW})"><text y="13">${label}</text>` +
      `<rect x="${LABEL_WIDTH}" width="${length}" height="16" rx="3"/>` +
      `<text x="${LABEL_WIDTH + length + 6}" y="13">${panel.text(value)}</text></g>`
    );
  });
  const head = `<text class="title" y="14">${panel.title}</text><text class="note" y="33">${panel.note}</text>`;
  return [head, ...rows].join("\n");
}
