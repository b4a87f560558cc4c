import { formatBytes } from "../../base/bytes.ts";
import { counted, someOf } from "../../base/names.ts";
import { decoded } from "../../content/url-path.ts";
import { deniedNote } from "../htaccess/access-rules.ts";
import { importLine } from "../import-line.ts";
import type { BuiltManifest } from "../manifest-builder.ts";
import { omissions } from "../manifest-report.ts";
import { type ForeignFile, foreignAmong } from "./file-hosts.ts";
import type { PreparedSite } from "./prepare-site.ts";
import { unnamedLines } from "./unnamed-report.ts";

export interface Outcome {
  /** As the user typed it. */
  readonly directory: string;
  readonly site: PreparedSite;
  readonly manifest: BuiltManifest;
  readonly isManifestChanged: boolean;
  readonly scripts: number;
}

export function summaryOf(outcome: Outcome, isMarking: boolean): string[] {
  const { directory, site, manifest, isManifestChanged, scripts } = outcome;
  const { pages, root } = site;
  const total = (kind: "images" | "links") => pages.reduce((sum, page) => sum + page[kind], 0);
  const isChanged = isManifestChanged || site.changedScripts > 0 || pages.some((page) => page.isChanged);
  const parts = manifest.parts.length > 0 ? `, in ${counted(manifest.parts.length, "part")}` : "";
  const tagged = pages.filter(({ hasTag }) => hasTag).length;
  return [
    isChanged ? `Prepared ${directory}` : `${directory} is up to date`,
    `  Pages     ${counted(tagged, "page")} with the tag, for ${root === undefined ? "any URL path" : root.replace(/^\//, "the URL path /")}`,
    ...cdnLines(site),
    ...(isMarking
      ? [
          `  Marked    ${counted(total("images"), "image")}, ${counted(total("links"), "download link")}`,
          "            Images keep their src, so on a first view only lazy ones can come from peers",
        ]
      : []),
    `  Scripts   rivulet.js and ${scripts - 1} more`,
    `  Manifest  rivulet.json: ${counted(manifest.files, "file")}, ${formatBytes(manifest.totalBytes)}${parts}`,
    ...unnamedLines(site.listing.unnamed),
    ...`  Saves     ${savingsOf(outcome)}`.split("\n"),
    "After deploying, test it: rivulet check URL",
  ];
}

function cdnLines({ mirrors, unshared }: PreparedSite): string[] {
  if (mirrors.length === 0) return [];
  const names = someOf(Array.from(unshared, decoded));
  return [
    `  CDN       ${mirrors.join(", ")}`,
    ...(unshared.size > 0 ? [`            Not shared there without crossorigin="anonymous": ${names}`] : []),
  ];
}

function savingsOf({ site, manifest: { nextPageBytes } }: Outcome): string {
  if (!site.pages.some(({ hasTag }) => hasTag)) return "nothing: no page has the tag";
  if (!site.pages.some(({ hasWorker }) => hasWorker))
    return "nothing of pages' files: Rivulet's Service Worker is off";
  const isForeign = foreignAmong(site.pages.flatMap(({ hosts }) => hosts ?? [])).size > 0;
  const most = isForeign ? undefined : nextPageBytes.at(-1);
  const median = nextPageBytes[nextPageBytes.length >> 1] ?? 0;
  const next =
    most && `up to ${formatBytes(most)} on a next page (median ${formatBytes(median)}) if a peer has seen it`;
  const first = firstPageLines(site);
  if (first.length > 0) return [...first, ...(next ? [next] : [])].join("\n            ");
  if (!next && foreignNotes(site).length > 0)
    return "nothing: pages load their files from a host that was not given";
  if (!next && site.unshared.size > 0)
    return "nothing on a next page: none was found with further files that can be shared";
  if (!next) return "nothing on a next page: none was found with listed files that the home page lacks";
  return `${next}; little on a first page`;
}

function firstPageLines({ pages }: PreparedSite): string[] {
  const visits = pages.flatMap(({ firstVisit }) => firstVisit ?? []);
  const namesOf = (kind: "played" | "scripted") => {
    const files = new Set(visits.flatMap((visit) => visit[kind]));
    return someOf(Array.from(files, ({ name, sizeBytes }) => `${name} (${formatBytes(sizeBytes)})`));
  };
  const [played, scripted] = [namesOf("played"), namesOf("scripted")];
  const lines = [
    played && `on a first page, if a peer has loaded it: ${played}`,
    scripted && `on a first page, if a peer has loaded it and the page uses fetch: ${scripted}`,
    scripted &&
      "  A Web Worker, XMLHttpRequest or new Audio() must wait for Rivulet.controlled; see docs/site.md",
    scripted && "  By default not if its URL has a query, or if the origin sends it in about 3 s",
  ].filter(Boolean);
  const isMissed = visits.some(({ missed }) => missed.length > 0);
  return lines.length === 0 && isMissed ? ["nothing on a first page, without the change below"] : lines;
}

export function removalSummaryOf(directory: string, { pages, precacheNotes }: PreparedSite): string[] {
  return [
    `Removed Rivulet from ${directory}: ${counted(pages.filter((page) => page.isChanged).length, "page")} restored.`,
    "Keep deploying rivulet-sw.js: it deletes Rivulet's store and Service Worker when a visitor returns.",
    ...precacheNotes,
  ];
}

/** What the site's owner should know or do. */
export function notesOf({ directory, site, manifest }: Outcome): string[] {
  const notes = new Set(site.pages.flatMap((page) => page.notes));
  const pagesWith = (note: string) =>
    site.pages.flatMap((page) => (page.notes.includes(note) ? page.name : []));
  return [
    ...(site.pages.length === 0
      ? [
          `There are no HTML pages in ${directory}. Pass your build's output folder, or add the tag to your templates.`,
        ]
      : []),
    ...Array.from(notes, (note) => `${note} ${someOf(pagesWith(note))}.`),
    ...missedNotes(site),
    ...foreignNotes(site),
    ...omissions(manifest, directory),
    ...(site.listing.denied.length > 0 ? [deniedNote(site.listing.denied.map(({ name }) => name))] : []),
    ...site.precacheNotes,
    ...[...new Set(site.pages.flatMap(({ rival }) => rival ?? []))].flatMap((path) =>
      workerNotes(path, site.root),
    ),
  ];
}

/** One for all players, with the first as its example, and one for all preloads. */
function missedNotes({ pages }: PreparedSite): string[] {
  const all = pages.flatMap(({ name: page, firstVisit }) =>
    (firstVisit?.missed ?? []).map((one) => ({ ...one, page })),
  );
  return [true, false].flatMap((isPlayed) => {
    const group = all.filter((one) => one.isPlayed === isPlayed);
    const some = (key: "name" | "page") => someOf([...new Set(group.map((one) => one[key]))]);
    return group[0]
      ? [
          `No saving is expected on a first page for ${some("name")}, ${isPlayed ? "played" : "preloaded"} in ${some("page")}.`,
          `  ${group[0].fix}`,
        ]
      : [];
  });
}

/** One for each folder that could be a mirror, and for each URL that no mirror would cover. */
function foreignNotes({ pages }: PreparedSite): string[] {
  const ofElements = foreignAmong(pages.flatMap(({ hosts }) => hosts ?? []));
  const groups = new Map<string, { first: ForeignFile; paths: Set<string>; pages: Set<string> }>();
  for (const { name, hosts, foreignFiles = [] } of pages)
    for (const file of [...foreignFiles, ...(hosts?.foreign.filter((one) => ofElements.has(one)) ?? [])]) {
      const key = file.folder ?? file.url;
      const group = groups.getOrInsert(key, { first: file, paths: new Set(), pages: new Set() });
      group.paths.add(decoded(file.path));
      group.pages.add(name);
    }
  return [...groups.values()].flatMap(({ first: { folder, url }, ...group }) => {
    const [files, where] = [someOf([...group.paths]), someOf([...group.pages])];
    return folder
      ? [
          `No saving is expected for ${files}, named under ${folder} in ${where}.`,
          `  If that is your CDN, pass --cdn ${folder}`,
          `  If it is the site's own host, pass --base ${folder}`,
        ]
      : [
          `No saving is expected for ${files}, named as ${url} in ${where}.`,
          "  If that is the same file, give it the same path on the CDN as in this folder, and pass --cdn.",
        ];
  });
}

function workerNotes(path: string, root: string | undefined): string[] {
  const name = decoded(path);
  const folder = root ?? "../".repeat(name.split("/").length - 1);
  return [
    `The site has its own Service Worker, so Rivulet's is off. Add this first line to ${name}, and run this again:`,
    `  ${importLine(`${folder}rivulet-sw.js`)}`,
  ];
}
