import type { Results } from "./data.ts";
import { figure, placeholderText } from "./figures.ts";

const PLAYERS = ["hls.js alone", "P2P Media Loader", "Rivulet"];

/** Each audience's rounds are in the order of `PLAYERS`. */
const AUDIENCES = [
  { label: ["Live HD,", "uneven Wi-Fi"], name: "hd", rounds: ["plainEvening", "p2pmlEvening", "evening"] },
  {
    label: ["The same, far", "apart, with loss"],
    name: "distant",
    rounds: ["plainEvening", "p2pmlEvening", "evening"],
  },
  { label: ["On demand"], name: "vod", rounds: ["plainVod", "p2pmlVod", "mappedVod"] },
  {
    label: ["Live, on slow", "connections"],
    name: "slowHls",
    rounds: ["plainTraces", "p2pmlTraces", "traces"],
  },
  {
    label: ["Live, origin", "overloaded"],
    name: "fullOrigin",
    rounds: ["plainFullOrigin", "p2pmlFullOrigin", "fullOrigin"],
  },
];

interface Panel {
  readonly title: string;
  readonly hint: string;
  readonly field: string;
  readonly format: string;
  /** Of its axis, and of its longest possible bar, px. */
  readonly left: number;
  readonly width: number;
  /** The least value that a bar of the full width stands for. */
  readonly scale: number;
}

const PANELS: readonly Panel[] = [
  {
    title: "CDN bytes saved",
    hint: "more is better",
    field: "offload",
    format: "%",
    left: 150,
    width: 260,
    scale: 1,
  },
  {
    title: "Time stalled",
    hint: "less is better",
    field: "stallMs",
    format: "s",
    left: 420,
    width: 115,
    scale: 10_000,
  },
];

const WIDTH = 600;
const MARGIN = 16;
const TOP = 100;
const BAR = { height: 15, step: 19 };
const AUDIENCE_STEP = 3 * BAR.step + 16;

/** It has its own background, because a page's theme can differ from the system's. */
const STYLE = `
svg { font: 15px system-ui, sans-serif; --page: #fff; --text: #1f2328; --muted: #59636e; --line: #d1d9e0; --p0: #818b98; --p1: #d97706; --p2: #0969da }
@media (prefers-color-scheme: dark) {
  svg { --page: #0d1117; --text: #f0f6fc; --muted: #9198a1; --line: #3d444d; --p0: #9198a1; --p1: #f59e0b; --p2: #4493f8 }
}
text { fill: var(--text); dominant-baseline: central }
line { stroke: var(--line) }
.page { fill: var(--page); stroke: var(--line) }
.title { font-weight: 600 }
.hint { fill: var(--muted); font-size: 13px }
.value0, .value1, .value2 { font-size: 14px }
.value0 { fill: var(--muted) }
.value2 { font-weight: 600 }
.bar0 { fill: var(--p0) }
.bar1 { fill: var(--p1) }
.bar2 { fill: var(--p2) }
`;

/** Offload and stalls of each audience of real browsers, as an SVG. */
export function chart(results: Results): string {
  const height = TOP + AUDIENCES.length * AUDIENCE_STEP;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${height}" viewBox="0 0 ${WIDTH} ${height}" role="img">`,
    `<title>CDN bytes saved and time stalled: ${PLAYERS.join(", ")}</title>`,
    `<style>${STYLE}</style>`,
    `<rect class="page" x="0.5" y="0.5" width="${WIDTH - 1}" height="${height - 1}" rx="8"/>`,
    ...legend(),
    ...AUDIENCES.flatMap(({ label }, at) => audienceLabel(label, TOP + at * AUDIENCE_STEP)),
    ...PANELS.flatMap((one) => panel(one, results)),
    "</svg>\n",
  ].join("\n");
}

function legend(): string[] {
  const lefts = [150, 280, 455];
  return PLAYERS.flatMap((name, player) => {
    const left = lefts[player] ?? 0;
    return [
      bar(player, left, MARGIN, BAR.height),
      text("", left + BAR.height + 6, MARGIN + BAR.height / 2, name),
    ];
  });
}

function audienceLabel(lines: readonly string[], top: number): string[] {
  const middle = top + BAR.step + BAR.height / 2;
  return lines.map((line, at) => text("", MARGIN, middle + (at - (lines.length - 1) / 2) * BAR.step, line));
}

function panel({ title, hint, field, format, left, width, scale }: Panel, results: Results): string[] {
  const references = AUDIENCES.map(({ name, rounds }) => rounds.map((round) => `${name}.${round}.${field}`));
  const most = Math.max(scale, ...references.flat().map((reference) => figure(results, reference)));
  const bars = references.flatMap((group, at) => {
    const top = TOP + at * AUDIENCE_STEP;
    const axis = `<line x1="${left - 0.5}" x2="${left - 0.5}" y1="${top - 2}" y2="${top + 3 * BAR.step - 2}"/>`;
    const players = group.flatMap((reference, player) => {
      const length = Math.max(2, Math.round((width * figure(results, reference)) / most));
      const y = top + player * BAR.step;
      const value = placeholderText(results, `${reference} ${format}`);
      return [
        bar(player, left, y, length),
        text(`value${player}`, left + length + 6, y + BAR.height / 2, value),
      ];
    });
    return [axis, ...players];
  });
  return [text("title", left, TOP - 40, title), text("hint", left, TOP - 21, hint), ...bars];
}

function bar(player: number, x: number, y: number, width: number): string {
  return `<rect class="bar${player}" x="${x}" y="${y}" width="${width}" height="${BAR.height}" rx="1"/>`;
}

function text(kind: string, x: number, y: number, content: string): string {
  return `<text${kind && ` class="${kind}"`} x="${x}" y="${y}">${content}</text>`;
}
