import { chooseFiles, type Sample, sampleFile } from "./file-sample.ts";
import type { ListedFile, SiteManifest } from "./manifest-reader.ts";
import { earlyFiles, type NamedFiles } from "./named-files.ts";
import type { Setup } from "./setup.ts";

export interface HostSamples {
  readonly samples: readonly Sample[];
  /** The mirrors that have none of the files that were tried. */
  readonly emptyMirrors: readonly string[];
}

const MAX_MIRRORS = 4;
const MAX_MIRROR_FILES = 4;

/**
 * Samples files where the page requests them: at their listed URLs, and on each mirror. A host may have only a part of the
 * folder, so a file is missing only where the page names it, or if no host has it.
 */
export async function sampleHosts(
  setup: Setup,
  manifest: SiteManifest,
  { known }: NamedFiles,
): Promise<HostSamples> {
  const { folder } = manifest.index;
  const { visitor, options } = setup;
  const mirrors = options.mirrors.filter((mirror) => mirror !== folder).slice(0, MAX_MIRRORS);
  const folders = [folder, ...options.mirrors].sort((a, b) => b.length - a.length);
  const namedIn = (place: string) =>
    known
      .filter(({ url }) => folders.find((one) => url.href.startsWith(one)) === place)
      .map(({ file }) => file);
  const [own, mirrored] = [namedIn(folder), mirrors.flatMap(namedIn)];

  const chosen = chooseFiles(setup, manifest);
  const unmirrored = chosen.filter((file) => own.includes(file) || !mirrored.includes(file));
  const listed = await Promise.all(unmirrored.map((file) => sampleFile(visitor, file)));
  const absent = listed.filter(isMissing).map(({ file }) => file);
  // A script may compute their URLs.
  const unnamed = earlyFiles(setup, manifest).filter(
    (file) => !own.includes(file) && !mirrored.includes(file),
  );
  const sampleMirror = (mirror: string) => {
    const wanted = [...largest(namedIn(mirror)), ...largest(unnamed)];
    const files = new Set([...(wanted.length > 0 ? wanted : chosen.slice(0, 1)), ...absent]);
    const below = [...files].filter(({ url }) => url.href.startsWith(folder));
    return Promise.all(
      below.map((file) => sampleFile(visitor, file, new URL(mirror + file.url.href.slice(folder.length)))),
    );
  };
  const ofMirrors = await Promise.all(mirrors.map(sampleMirror));

  const present = new Set(ofMirrors.flat().flatMap((one) => (isMissing(one) ? [] : one.file)));
  const samples = [
    ...listed.filter((one) => !isMissing(one) || own.includes(one.file) || !present.has(one.file)),
    ...mirrors.flatMap((mirror, at) =>
      (ofMirrors[at] ?? []).filter((one) => !isMissing(one) || namedIn(mirror).includes(one.file)),
    ),
  ];
  return {
    samples,
    emptyMirrors: mirrors.filter((_, at) => ofMirrors[at]?.[0] && ofMirrors[at].every(isMissing)),
  };
}

function isMissing({ verdict }: Sample): boolean {
  return verdict === "missing";
}

function largest(files: readonly ListedFile[]): ListedFile[] {
  return [...new Set(files)].sort((a, b) => b.sizeBytes - a.sizeBytes).slice(0, MAX_MIRROR_FILES);
}
