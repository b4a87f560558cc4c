import type { ResolvedImport, SourceFile } from "./source-tree.ts";

const SDK = "packages/sdk/src/";
const SIGNALING = "packages/signaling/src/";

/** What lies on which floor, from the lowest up. Folders and files on one floor never import each other. */
type Floors = readonly (readonly string[])[];

const SDK_FLOORS: Floors = [
  ["base"],
  ["protocol"],
  ["content"],
  ["engine"],
  ["overlay"],
  ["platform"],
  ["runtime", "room"],
  ["client", "share"],
  ["segments", "bodies"],
  ["page", "plugins", "ipfs", "serverless"],
  ["video", "site", "panel"],
  ["cli"],
  ["entries"],
];
const CLIENT_FLOORS: Floors = [
  [
    "options.ts",
    "playback.ts",
    "prefetch-hints.ts",
    "page-storage.ts",
    "url-prefix.ts",
    "debug-log.ts",
    "quality",
  ],
  ["deadlines.ts", "may-store.ts", "unreachable.ts", "bandwidth", "cpu", "engine-worker"],
  ["http.ts", "option-checks.ts", "setup-wait.ts"],
  ["manifest", "admission"],
  ["stats", "extension.ts"],
  ["response.ts", "events.ts", "policy"],
  ["media", "environment.ts", "waiting-plugin.ts"],
  ["page-notes.ts"],
  ["validation"],
  ["responses"],
  ["session"],
  ["client.ts"],
];
const PAGE_FLOORS: Floors = [
  [
    "awake-page.ts",
    "blocking-cause.ts",
    "file-page.ts",
    "first-frames.ts",
    "large-loads.ts",
    "manifest-outline.ts",
    "panel-key.ts",
    "plain-options.ts",
    "script-attributes.ts",
    "site-tabs.ts",
  ],
  ["base-rivulet.ts", "presence", "quiet-page.ts", "tabs"],
  ["advice", "diagnosis", "stand-in.ts", "stored-segments.ts"],
  ["visit"],
  ["app", "tag"],
];
const SIGNALING_FLOORS: Floors = [
  ["json", "files", "maps.ts"],
  ["config"],
  ["monitoring", "admission"],
  ["outgoing.ts", "random-set.ts", "reloading"],
  ["ports.ts", "api.ts"],
  ["connections.ts", "service.ts", "swarm-table.ts"],
  ["rivulet", "webtorrent"],
  ["cluster", "http"],
  ["core.ts"],
  ["services"],
  ["server.ts"],
  ["index.ts"],
  ["cli.ts"],
];
const MANIFEST_SERVICE_FLOORS: Floors = [
  ["common"],
  ["origin"],
  ["digests"],
  ["playlists"],
  ["live"],
  ["lists"],
  ["manifests"],
  ["assembly.ts", "response.ts", "service-info.ts"],
  ["service.ts"],
];
/** The folders that have an order, the inner ones first. */
const ORDERS: readonly (readonly [root: string, floors: Floors])[] = [
  [`${SDK}client/`, CLIENT_FLOORS],
  [`${SDK}page/`, PAGE_FLOORS],
  [`${SIGNALING}services/manifests/`, MANIFEST_SERVICE_FLOORS],
  [SDK, SDK_FLOORS],
  [SIGNALING, SIGNALING_FLOORS],
];
/** Up to here nothing knows a browser, Node, a clock or a package. */
const LAST_PURE = SDK_FLOORS.findIndex(([folder]) => folder === "overlay");
/** Pure too, although the rest of `share` is not. */
const SHARE_FORMAT = `${SDK}share/format/`;
/** The engine's parts meet in its handlers, and nowhere else. */
const ENGINE_PART = new RegExp(`^${SDK}engine/(transfer|peers|swarm)/`);
const EMPTY_NAMES = /^(utils?|types?|helpers?)$/;

/** Checks the rules of CONTRIBUTING.md on imports and names; each broken one is a sentence that names the file. */
export function brokenRules(files: readonly SourceFile[]): string[] {
  return [
    ...files.flatMap((file) => [
      ...misplaced(file),
      ...file.imports.flatMap((found) => {
        const at = `${file.path}:${found.line}`;
        return [upward(file, found), engineParts(file, found), impure(file, found), foreign(file, found)]
          .filter((sentence) => sentence !== undefined)
          .map((sentence) => `${at} ${sentence}`);
      }),
    ]),
    ...cycles(files),
  ];
}

interface Place {
  readonly floor: number;
  readonly name: string;
}

/** Where a file stands among the floors that it has in common with `other`; undefined for one that is on none. */
function placeOf(path: string, other = ""): Place | undefined {
  const own = ORDERS.filter(([root]) => path.startsWith(root));
  const [root = "", floors = []] = own.find(([root]) => other.startsWith(root)) ?? own.at(-1) ?? [];
  const inside = path.slice(root.length);
  const name = floors.flat().find((each) => inside === each || inside.startsWith(`${each}/`));
  if (name === undefined) return undefined;
  return { floor: floors.findIndex((floor) => floor.includes(name)), name };
}

function misplaced(file: SourceFile): string[] {
  const found = file.path
    .split("/")
    .slice(3)
    .filter((name) => EMPTY_NAMES.test(name.replace(/\..*$/, "")))
    .map((name) => `${file.path} has a name that says nothing: "${name}"`);
  return placeOf(file.path, file.path) === undefined ? [...found, `${file.path} is on no floor`] : found;
}

function upward(file: SourceFile, { target }: ResolvedImport): string | undefined {
  const own = placeOf(file.path, target);
  const other = target === undefined ? undefined : placeOf(target, file.path);
  if (own === undefined || other === undefined || other.floor < own.floor) return undefined;
  if (other.floor > own.floor) return `imports upward, from ${own.name} to ${other.name}: ${target}`;
  return own.name === other.name ? undefined : `imports its neighbour ${other.name}: ${target}`;
}

function engineParts(file: SourceFile, { target }: ResolvedImport): string | undefined {
  const own = ENGINE_PART.exec(file.path)?.[1];
  const other = ENGINE_PART.exec(target ?? "")?.[1];
  if (own === undefined || other === undefined || own === other) return undefined;
  return `imports ${other} from ${own}: they meet in handlers`;
}

function isPure(path: string): boolean {
  const floor = path.startsWith(SDK) ? placeOf(path)?.floor : undefined;
  return path.startsWith(SHARE_FORMAT) || (floor !== undefined && floor <= LAST_PURE);
}

function impure(file: SourceFile, found: ResolvedImport): string | undefined {
  const { specifier, target } = found;
  if (!isPure(file.path) || upward(file, found) !== undefined) return undefined;
  if (target === undefined) return `imports ${specifier}: pure code knows neither packages nor Node`;
  return isPure(target) ? undefined : `imports ${target}, which is not pure`;
}

/** Packages meet at their published doors only. */
function foreign(file: SourceFile, { specifier, target }: ResolvedImport): string | undefined {
  const [, name] = file.path.split("/");
  const source = `packages/${name}/src/`;
  if (target !== undefined) {
    const isOwn = target.startsWith(source) || target === `packages/${name}/package.json`;
    return isOwn ? undefined : `reaches out of its package: ${target}`;
  }
  if (specifier.startsWith("#")) return `imports ${specifier}, a short cut for tests`;
  if (file.path.startsWith(SIGNALING) && /^@rivulet\/sdk(\/|$)/.test(specifier)) {
    return /^@rivulet\/sdk\/(protocol|content)$/.test(specifier)
      ? undefined
      : `imports ${specifier}: the server knows only the protocol and the content`;
  }
  if (file.path.startsWith(SDK) && specifier.startsWith("@rivulet/")) {
    return `imports ${specifier}: the SDK stands alone`;
  }
  return undefined;
}

/** One sentence for each knot of files that import each other, type imports included. */
function cycles(files: readonly SourceFile[]): string[] {
  const byPath = new Map(files.map((file) => [file.path, file]));
  const done = new Set<string>();
  const path: string[] = [];
  const found: string[] = [];
  const visit = (file: SourceFile): void => {
    const at = path.indexOf(file.path);
    if (at >= 0) found.push(`imports go round: ${[...path.slice(at), file.path].join(" → ")}`);
    if (at >= 0 || done.has(file.path)) return;
    path.push(file.path);
    for (const target of new Set(file.imports.map((each) => each.target))) {
      const next = target === undefined ? undefined : byPath.get(target);
      if (next) visit(next);
    }
    path.pop();
    done.add(file.path);
  };
  for (const file of files) visit(file);
  return found;
}
