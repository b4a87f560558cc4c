import { posix } from "node:path";
import ts from "@typescript/typescript6";
import { REASON_TEXTS } from "#sdk/protocol/signaling/reason-texts.ts";
import { described, type Named } from "./declarations.ts";
import { code, item } from "./markdown.ts";
import { declarationOf, exportsOf, read, SDK, SIGNALING } from "./source.ts";

const STATS = [
  "RivuletStats",
  "BytesBySource",
  "PrefetchStats",
  "QualityStats",
  "PeerStats",
  "ResourceStats",
];

const ENTRY_POINTS: Record<string, { "rivulet-source"?: string }> = JSON.parse(
  read("packages/sdk/package.json"),
).exports;

/** The pages of the API by name. What several entry points export is on the first page only. */
export function apiPages(): Record<string, string[]> {
  const seen = new Set<ts.Node>();
  const take = (file: string, names = exportsOf(file)) =>
    names
      .map((name): Named => [name, declarationOf(file, name)])
      .filter(([, node]) => !seen.has(node) && seen.add(node));
  const entryPage = (title: string, entries: string[], describe = inFull) => [
    `# ${title}`,
    `Import from ${entries.map((entry) => code(posix.join("@rivulet/sdk", entry))).join(", ")}.`,
    ...describe(entries.flatMap((entry) => take(sourceOf(entry)))),
  ];
  const main = sourceOf(".");
  // Each entry's class only passes its loader to this one.
  const base = declarationOf(`${SDK}/page/base-rivulet.ts`, "BaseRivulet");
  const first: Named[] = [["Rivulet", base], ...take(main, ["RivuletEvents"])];
  for (const entry of [".", "./lazy"]) take(sourceOf(entry), ["Rivulet"]);
  return {
    stats: [
      "# Stats and fallback reasons",
      ...described([...take(main, STATS), ...take(`${SDK}/page/tag/beacon.ts`, ["BeaconBody"])]),
      "## Fallback reasons",
      "The keys of `stats.originReasons`. Each byte from the origin has one.",
      ...Object.entries(REASON_TEXTS).map(([reason, { why, advice }]) =>
        item(code(reason), `${why} ${advice}`),
      ),
    ],
    api: entryPage("Core API", [".", "./lazy"], (others) => inFull([...first, ...others])),
    scripts: [
      "# Script API",
      "`rivulet.js` sets `window.Rivulet`, a `RivuletGlobal`. `rivulet-hls.js`, `rivulet-room.js` and `rivulet-call.js` set `rivuletHls`, `RivuletRoom` and `RivuletCall`, with the functions of their modules. `rivulet-panel.js` exports `openPanel`. Other scripts' exports are internal.",
      ...inFull([
        ...take(`${SDK}/page/tag/global.ts`, ["RivuletGlobal"]),
        ...take(`${SDK}/panel/index.ts`).filter(([name]) => name !== "version"),
      ]),
    ],
    players: entryPage("Player API", ["./hls", "./shaka", "./dash", "./videojs"]),
    vite: entryPage("Vite plugin", ["./vite"]),
    share: [
      ...entryPage("File sharing API", ["./share"]),
      ...inFull(
        take(`${SDK}/share/element/api.ts`, ["ShareElement", "ShareElementEvents", "ShareRole", "ShareEnd"]),
      ),
    ],
    rooms: entryPage("Room API", ["./room", "./room-node"]),
    calls: entryPage("Call API", ["./call"]),
    signaling: [
      "# Signaling server API",
      "Import from `@rivulet/signaling`.",
      ...inFull(take(`${SIGNALING}/index.ts`)),
    ],
    content: entryPage("Manifest tools", ["./content"], byFile),
    protocol: entryPage("Wire codecs", ["./protocol"], byFile),
  };
}

function sourceOf(entry: string): string {
  return posix.join("packages/sdk", ENTRY_POINTS[entry]?.["rivulet-source"] ?? entry);
}

function inFull(declarations: Named[]): string[] {
  // Browsers and Node.js have a `joinRoom` each.
  const distinct = declarations.filter(
    ([name], index) => declarations.findIndex(([other]) => other === name) === index,
  );
  return described(distinct);
}

/** An index of the sources, which have each layout beside its codec. */
function byFile(declarations: Named[]): string[] {
  const files = new Map<string, string[]>();
  for (const [name, node] of declarations) {
    const { fileName } = node.getSourceFile();
    files.set(fileName, [
      ...(files.get(fileName) ?? []),
      code(ts.isFunctionDeclaration(node) ? `${name}()` : name),
    ]);
  }
  return [
    "For implementers of the contributing/protocol/README.md, by source file:",
    ...Array.from(files, ([file, names]) =>
      item(`[${file.slice(SDK.length + 1, -3)}](../../${file})`, names.join(", ")),
    ),
  ];
}
