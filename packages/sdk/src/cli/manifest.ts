import { fstatSync } from "node:fs";
import { join } from "node:path";
import { formatBytes } from "../base/bytes.ts";
import { MAX_RESOURCES } from "../content/limits.ts";
import { resolveFolder } from "../platform/node/list-files.ts";
import { fileIdentity } from "../platform/node/listed-file.ts";
import { isWithin } from "../platform/node/paths.ts";
import { badOption } from "../platform/option-rules.ts";
import { type Command, describeOptions, onlyOne, parseHttpUrl, type Terminal } from "./command.ts";
import { globsBelow } from "./folder-globs.ts";
import { HashCache } from "./hash-cache.ts";
import { buildManifest } from "./manifest-builder.ts";
import { manifestLocations, saveManifest } from "./manifest-files.ts";
import { omissions } from "./manifest-report.ts";
import { setUpOutput } from "./output-file.ts";
import { watchUploads } from "./uploads/watch-uploads.ts";
import { DEFAULT_SEGMENT_LIMITS } from "./watch/segment-folder.ts";
import { runWatch } from "./watch/watch.ts";

const ARGUMENTS = {
  "base URL": `the URL of DIR, for example https://www.example/; without it, paths are relative to
    the manifest's own URL`,
  "out FILE": "write to FILE instead of standard output; FILE itself is excluded from the manifest",
  "exclude GLOB...": `exclude matching files, relative to DIR: * and ? match within a name, ** across folders, and a glob
    without / matches a name in any folder; repeatable`,
  "include GLOB...": "override a default exclusion; repeatable",
  "no-htaccess": "also list files to which an .htaccess denies access",
  split: `write an index to FILE and its parts to rivulet-parts/ beside it, so that a page loads only
    the parts that it needs; for thousands of files`,
  "no-cache": "hash every file, and neither read nor write the cache in ~/.cache/rivulet",
  "watch-uploads": `update the manifest whenever files are added, changed or deleted, until SIGINT or SIGTERM;
    skips files that are still being written; --out is DIR/rivulet.json by default`,
  watch: `watch a live packager's output folder and update the hash manifest until SIGINT or SIGTERM;
    --out is DIR/rivulet.json by default`,
  "keep N": `with --watch: list at most the newest N files that are or recently were in a playlist,
    apart from LL-HLS parts; default ${DEFAULT_SEGMENT_LIMITS.keep}. Each new viewer downloads the whole manifest`,
  "cid CID": "list an IPFS file or directory instead of DIR, using the hashes of its blocks; also CID/PATH",
  "gateway URL...": "with --cid: the IPFS gateway; repeat it for failover",
};

export const manifestCommand: Command<typeof ARGUMENTS> = {
  summary: "hash a folder and write its hash manifest: rivulet manifest DIR",
  options: ARGUMENTS,
  usage: `Usage: rivulet manifest DIR [--base URL] [--out FILE] [--split] [--exclude GLOB]... [--include GLOB]...
       rivulet manifest --watch-uploads DIR [the same options]
       rivulet manifest --watch DIR [--keep N] [--base URL] [--out FILE] [--exclude GLOB]... [--include GLOB]...
       rivulet manifest --cid CID --gateway URL... [--out FILE]

Hashes every file below DIR and writes the hash manifest that lets browsers verify what peers send them.
The output is deterministic. Later runs hash only the files that have changed.
It also records which files each page loads, for prefetching: in rivulet-parts/ if FILE is in DIR, or else in the manifest.

${describeOptions(ARGUMENTS)}

Excluded by default: dotfiles (except .well-known), keys (including those that playlists reference), backups, logs,
server-side code and configuration, source maps, symbolic links that point outside DIR, and files to which
an .htaccess denies access.

With --watch, a segment is listed as soon as an HLS playlist references it, and any other file (MPEG-DASH) when it has
not been written to for half a second. Playlists, keys, *.tmp, growing files and files over 256 MiB are never listed:
they come from the origin. A restart resumes the stream of the existing manifest.
`,
  async run({ values, positionals, terminal }) {
    const { cid, gateway: gateways, out, ...forFolders } = values;
    if (cid !== undefined) {
      const [other] = [
        ...positionals.map((one) => `"${one}"`),
        ...Object.keys(forFolders).map((one) => `--${one}`),
      ];
      if (other) throw badOption(`--cid takes only --gateway and --out, not ${other}.`);
      // On demand, as the commands are.
      const { writeManifestOfCid } = await import("./manifest-of-cid.ts");
      return writeManifestOfCid({ cid, gateways: gateways ?? [], out }, terminal);
    }
    if (gateways) throw badOption("--gateway is for --cid only.");
    const directory = onlyOne(positionals, "folder");
    if (!directory) throw badOption("Missing folder: rivulet manifest DIR.");
    const base = values.base === undefined ? undefined : parseBase(values.base);
    const keep = values.keep === undefined ? undefined : parseKeep(values.keep, values.watch === true);
    const folder = {
      directory,
      base,
      ignoresHtaccess: values["no-htaccess"],
      ...globsBelow(directory, values),
    };
    if (values.watch) {
      const other = (["watch-uploads", "split", "no-cache"] as const).find((name) => values[name]);
      if (other) throw badOption(`--watch is for live streams, and cannot be combined with --${other}.`);
      return runWatch({ ...folder, out, keep }, terminal);
    }
    const isWatching = values["watch-uploads"] === true;
    if (values.split && out === undefined && !isWatching)
      throw badOption("--split writes several files, so it needs --out FILE.");
    const root = await resolveFolder(directory);
    // Checked now, because hashing may take hours.
    const target = out ?? (isWatching ? join(directory, "rivulet.json") : undefined);
    const output = target === undefined ? undefined : await setUpOutput(target);
    const options = {
      ...folder,
      omit: output === undefined ? undefined : manifestLocations(output),
      omitIdentity: output === undefined ? redirectTarget(terminal.stdout) : undefined,
      hasPartsFolder: output !== undefined && isWithin(root, output),
      splitAbove: values.split ? 0 : undefined,
      cache: values["no-cache"] ? new HashCache(root) : await HashCache.open(root),
    };
    if (isWatching && output !== undefined)
      return watchUploads({ ...options, output, scans: new Map() }, terminal);
    const built = await buildManifest({ ...options, progress: terminal.stderr });
    if (output === undefined) terminal.stdout.write(built.text);
    else await saveManifest(output, built);
    const cached =
      built.hashedFiles < built.files
        ? ` ${built.files - built.hashedFiles} unchanged file(s) were not hashed again.`
        : "";
    const kind = built.parts.length > 0 ? `${built.parts.length} part(s) and an index` : "manifest";
    const summary =
      `${built.files} file(s), ${formatBytes(built.totalBytes)}, ${built.pieces} piece(s): ` +
      `${kind} of ${formatBytes(built.text.length)}${out === undefined ? "" : ` in ${out}`}.${cached}`;
    terminal.stderr.write(`${[summary, ...omissions(built, directory)].join(" ")}\n`);
  },
};

/** The identity of the file that the shell created for `> FILE`, which must not be listed. */
function redirectTarget(stdout: Terminal["stdout"]): string | undefined {
  // Windows reports an error for a console, which is not a file.
  if (stdout !== process.stdout || process.stdout.isTTY) return undefined;
  return fileIdentity(fstatSync(process.stdout.fd, { bigint: true }));
}

function parseKeep(text: string, isWatching: boolean): number {
  if (!isWatching) throw badOption("--keep is for --watch only.");
  const keep = /^\d{1,9}$/.test(text) ? Number(text) : 0;
  if (keep >= 1 && keep <= MAX_RESOURCES) return keep;
  throw badOption(`--keep must be an integer from 1 to ${MAX_RESOURCES}, not "${text}".`);
}

/** Adds a slash at the end, because `new URL("a.png", "https://x/site")` would drop "site". */
function parseBase(text: string): string {
  const url = parseHttpUrl(text, "--base", "https://www.example/");
  if (url.search !== "" || url.hash !== "") {
    throw badOption(`--base must have neither a query nor a fragment: "${text}".`);
  }
  if (url.username !== "" || url.password !== "") {
    throw badOption("--base must not contain a password: every visitor reads the manifest.");
  }
  if (!url.pathname.endsWith("/")) url.pathname += "/";
  return url.href;
}
