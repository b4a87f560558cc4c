import { code, item } from "./markdown.ts";
import { readAll, SIGNALING } from "./source.ts";

/** A local function that calls `metric` with a prefix. */
const WRAPPER = /const (\w+) = .*=>\s+metric\(`(\w+)\$/g;
const CALL = /\b(\w+)\(\s*"(\w+)",\s*"([^"]+)"/g;

const SECTIONS = [
  { heading: "Server", names: /^/, note: "`path` is `rivulet` or `webtorrent`." },
  { heading: "Manifest service", names: /^rivulet_manifest_/, note: "" },
  {
    heading: "Audience",
    names: /^rivulet_audience_/,
    note: "By `site` and `group`. Each process counts its own pages, so sum over `instance`.",
  },
  {
    heading: "Titles",
    names: /^rivulet_title_/,
    note: "By `site` and `title`. A title is a URL, so these need `--metrics-token`.",
  },
];

export function metricsPage(): string[] {
  const metrics = readAll(SIGNALING).flatMap(metricsIn);
  const sectionOf = (name: string) => SECTIONS.filter(({ names }) => names.test(name)).at(-1);
  return [
    "# Prometheus metrics",
    "The signaling server exports these at `/metrics`, for the features that are on. Counters end in `_total` and histograms in `_seconds`; the others are gauges.",
    ...SECTIONS.flatMap((section) => [
      `## ${section.heading}`,
      section.note,
      ...metrics
        .filter(({ name }) => sectionOf(name) === section)
        .map(({ name, help }) => item(code(name), help)),
    ]),
  ];
}

function metricsIn(source: string): { name: string; help: string }[] {
  const prefixes = new Map(Array.from(source.matchAll(WRAPPER), ([, callee, prefix]) => [callee, prefix]));
  prefixes.set("metric", "");
  return [...source.matchAll(CALL)]
    .filter(([, callee]) => prefixes.has(callee))
    .map(([, callee, name, help = ""]) => ({ name: `${prefixes.get(callee)}${name}`, help }));
}
