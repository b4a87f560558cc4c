import { join } from "node:path";
import { KIB, MIB } from "../../base/bytes.ts";
import { normalizePath } from "../../content/url-path.ts";
import { resolveFolder } from "../../platform/node/list-files.ts";
import { badOption } from "../../platform/option-rules.ts";
import { type Command, describeOptions, onlyOne } from "../command.ts";
import { precompressedNames } from "../file-changes.ts";
import { globsBelow } from "../folder-globs.ts";
import { HashCache } from "../hash-cache.ts";
import { buildManifest } from "../manifest-builder.ts";
import { manifestLocations, saveManifest } from "../manifest-files.ts";
import { signalOption } from "../node-client.ts";
import { printLines } from "../output.ts";
import { outputLocation } from "../output-file.ts";
import { isInteractive, openBar } from "../progress.ts";
import { prepareSite } from "./prepare-site.ts";
import { readScripts } from "./scripts.ts";
import { notesOf, summaryOf } from "./summary.ts";
import { readTagOptions } from "./tag-options.ts";

const MIN_IMAGE_BYTES = 64 * KIB;
const MIN_LINK_BYTES = MIB;
/** The manifest of this many small files is about 500 kB. */
const SPLIT_ABOVE_FILES = 3000;

const ARGUMENTS = {
  "signal URL": "the signaling server, such as wss://signal.example; also RIVULET_SIGNAL",
  mark: `let images from ${MIN_IMAGE_BYTES / KIB} KiB and download links from ${MIN_LINK_BYTES / MIB} MiB use peers on a first visit too;
    they still load without JavaScript, or if rivulet.js fails`,
  "mark-bytes N": "with --mark: the minimum size for both",
  "set NAME=VALUE...": "add data-NAME to the tag, for example patience-ms=3000; repeatable",
  "base PATH": "the URL path that DIR is served under, such as /docs/; detected from the pages by default",
  "exclude GLOB...": "neither edit nor list matching files; repeatable, as for rivulet manifest",
  "include GLOB...": "list files that are excluded by default; repeatable",
  split: `split the manifest into parts, which is the default above ${SPLIT_ABOVE_FILES} files`,
  "no-split": "write one manifest, as rivulet seed needs it",
  "no-cache": "hash every file, even if it has not changed",
};

export const prepareCommand: Command<typeof ARGUMENTS> = {
  summary: "add Rivulet to a built site: rivulet prepare DIR --signal URL",
  options: ARGUMENTS,
  usage: `Usage: rivulet prepare DIR --signal URL [--mark] [--set NAME=VALUE]... [OPTIONS]

Adds Rivulet to the built site in DIR: copies the scripts, puts the script tag into every HTML page, and writes the
manifest. Run it after each build, as the last step that changes files. Running it twice changes nothing.

${describeOptions(ARGUMENTS)}
`,
  async run({ values, positionals, terminal }) {
    const given = onlyOne(positionals, "folder");
    if (!given) throw badOption("Missing folder: rivulet prepare DIR --signal URL.");
    if (values.split && values["no-split"]) throw badOption("Pass either --split or --no-split.");
    // The tag gets the URL as it was written.
    const signal = signalOption(values.signal) && (values.signal ?? process.env.RIVULET_SIGNAL);
    const options = {
      attributes: readTagOptions(signal, values.set ?? []),
      root: values.base === undefined ? undefined : parseRoot(values.base),
      ...parseMarking(values.mark === true, values["mark-bytes"]),
      ...globsBelow(given, values),
      directory: await resolveFolder(given),
      scripts: await readScripts(),
    };
    const { directory, scripts } = options;
    const output = await outputLocation(join(directory, "rivulet.json"));
    const omit = [
      ...manifestLocations(output),
      ...[...scripts.keys()]
        .flatMap((name) => [name, ...precompressedNames(name)])
        .map((name) => join(directory, name)),
    ];
    const bar = openBar(terminal.stderr);
    const onPage = (done: number, total: number) => bar.show(done, total, `${done} of ${total} pages`);
    const site = await prepareSite({ ...options, omit, onPage }).finally(bar.stop);

    const cache = values["no-cache"] ? undefined : await HashCache.open(directory);
    const splitAbove = values["no-split"] ? undefined : values.split ? 0 : SPLIT_ABOVE_FILES;
    const progress = isInteractive(terminal.stderr) && terminal.stderr;
    const manifest = await buildManifest({
      ...options,
      omit,
      cache,
      splitAbove,
      progress,
      hasPartsFolder: true,
    });
    const [isManifestChanged] = await Promise.all([saveManifest(output, manifest), cache?.save()]);

    const outcome = { directory: given, site, manifest, isManifestChanged, scripts: scripts.size };
    printLines(terminal.stdout, summaryOf(outcome, values.mark === true));
    const notes = notesOf(outcome);
    if (notes.length > 0) printLines(terminal.stderr, ["", ...notes]);
  },
};

/** Returns a path with a slash at both ends. */
function parseRoot(text: string): string {
  if (!/^(https?:\/\/|\/(?!\/))[^?#]*$/.test(text) || !URL.canParse(text, "https://site.invalid"))
    throw badOption(`--base must be the folder's URL or its path, such as /docs/, not "${text}".`);
  return normalizePath(new URL(text, "https://site.invalid").pathname).replace(/\/?$/, "/");
}

function parseMarking(isMarking: boolean, minBytes: string | undefined) {
  if (minBytes === undefined)
    return isMarking
      ? { minImageBytes: MIN_IMAGE_BYTES, minLinkBytes: MIN_LINK_BYTES }
      : { minImageBytes: Number.POSITIVE_INFINITY, minLinkBytes: Number.POSITIVE_INFINITY };
  if (!isMarking) throw badOption("--mark-bytes is for --mark only.");
  if (!/^[1-9]\d{0,14}$/.test(minBytes))
    throw badOption(`--mark-bytes must be a positive integer, not "${minBytes}".`);
  return { minImageBytes: Number(minBytes), minLinkBytes: Number(minBytes) };
}
