import { formatBytes, KIB } from "../../base/bytes.ts";
import { isCompressible } from "../../base/http.ts";
import { counted, someOf } from "../../base/names.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import type { Scope } from "./addresses.ts";
import { type Finding, type Found, failed, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import type { Sample } from "./file-sample.ts";
import { sampleHosts } from "./host-samples.ts";
import { type HttpResponse, mediaTypeIn, missingAs } from "./http-client.ts";
import type { SiteManifest } from "./manifest-reader.ts";
import { findNamedFiles, foreignFix, type NamedFiles } from "./named-files.ts";
import type { Setup } from "./setup.ts";

export function regenerate({ index }: SiteManifest): string {
  if (index.live) return "Check that `rivulet manifest --watch` runs, and uploads.";
  return "Generate the manifest after every other build step, deploy it with the files, and purge your CDN. Exclude files that the CDN transforms.";
}

/** Smaller text is not worth a warning when it is not compressed. */
const MIN_COMPRESSED_BYTES = 32 * KIB;

/** A warning about these files, if there are any. */
export function warnOf(samples: readonly Sample[], message: string, fix: string): Finding | false {
  return samples.length > 0 && warning(`${message}: ${pathsOf(samples)}.`, fix);
}

function pathsOf(samples: readonly Sample[]): string {
  return someOf(samples.map(({ file, url }) => (url === file.url ? url.pathname : url.href)));
}

export interface SampledFiles {
  readonly samples: readonly Sample[];
  readonly named: NamedFiles;
}

export async function checkStaleness(setup: Setup, manifest: SiteManifest): Promise<Found<SampledFiles>> {
  const named = await findNamedFiles(setup, manifest);
  const { samples, emptyMirrors } = await sampleHosts(setup, manifest, named);
  const value = { samples, named };
  if (samples.length === 0) return { ...skipped("The manifest lists no file to compare."), value };
  const those = (verdict: Sample["verdict"]) => samples.filter((one) => one.verdict === verdict);
  const [same, denied] = [those("same"), those("denied")];
  if (denied.length === samples.length && setup.options.authHeaders)
    stop(skipped("Access to the files was denied, and the page has authHeaders."));
  const [changed, missing] = [those("changed"), those("missing")];
  const fix = regenerate(manifest);
  const isMirrored = ({ file, url }: Sample) => url !== file.url;
  const isMisplaced = missing.length === samples.length && !missing.every(isMirrored) && !manifest.index.live;
  const missingFix = isMisplaced
    ? `The manifest's paths are relative to ${manifest.index.folder}. Put it next to the files, or set \`rivulet manifest --base\`.`
    : fix;
  const foreign = named.foreign.filter(({ file }) => missing.some((one) => one.file === file));
  const statuses = [...new Set(missing.map(({ response }) => missingAs(response)))];
  const findings = [
    changed.length > 0 && failed(`Other bytes than the manifest lists: ${pathsOf(changed)}.`, fix),
    missing.length > 0 &&
      failed(
        `Listed, but the origin returns ${statuses.join(" or ")}: ${pathsOf(missing)}.`,
        foreign.length > 0 ? foreignFix(foreign) : missingFix,
      ),
    emptyMirrors.length > 0 &&
      warning(
        `None of the sampled files is on the mirror ${someOf(emptyMirrors)}`,
        "Upload the folder there, or correct --cdn or data-mirrors.",
      ),
    warnOf(
      denied.filter(isMirrored),
      "Access denied without cookies, so these stay with the CDN",
      "To share them, make them public.",
    ),
    warnOf(
      denied.filter((one) => !isMirrored(one)),
      "Access denied, so not compared",
      'Visitors share such files only as video segments. If the whole site is behind one login, set data-share-behind-login="on".',
    ),
  ];
  const mirrored = same.filter(isMirrored).length;
  const where = mirrored > 0 ? ` (${mirrored} on a mirror)` : "";
  const fine = ok(
    `Compared ${counted(same.length, "file")}${where} by size, and by the hashes of the first and last pieces.`,
  );
  return { ...worstOf(findings, fine), value };
}

export function checkRanges(samples: readonly Sample[]): Finding {
  // A range of a compressed file is a matter of compression.
  const tried = samples.filter(({ range }) => range && range !== "encoded");
  const right = tried.filter(({ range }) => range === "that range");
  // Rivulet requests a file that the origin compresses as a whole.
  const wrong = tried.filter((one) => !right.includes(one) && !contentEncoding(one.response.headers));
  if (wrong[0])
    return failed(
      `A range request got ${wrong[0].range} for ${pathsOf(wrong)}, so the origin sends whole files although peers have parts.`,
      "Enable byte ranges (206 Partial Content) on your server and CDN, and forward the Range header.",
    );
  if (right.length === 0) return skipped("No sampled file needs range requests.");
  return ok(`206 Partial Content for ${counted(right.length, "file")}.`);
}

/** @param overhead the responses with Rivulet's scripts and the manifest */
export function checkCompression(
  samples: readonly Sample[],
  overhead: readonly HttpResponse[],
  scope: Scope,
): Finding {
  const decoded = samples.filter(({ verdict }) => verdict === "decoded");
  const ranges = samples.filter(({ range }) => range === "encoded");
  const media = samples.filter(
    ({ file, verdict, response }) =>
      verdict === "same" &&
      !file.decoded &&
      contentEncoding(response.headers) &&
      !isCompressible(mediaTypeIn(response)),
  );
  const plain = overhead.filter(
    ({ body, headers }) => body.length >= MIN_COMPRESSED_BYTES && !contentEncoding(headers),
  );
  const plainBytes = formatBytes(plain.reduce((sum, { body }) => sum + body.length, 0));
  const findings = [
    warnOf(
      decoded,
      "Decoded to other bytes than listed, so not from peers",
      "Name them .br or .gz, and write the manifest again.",
    ),
    warnOf(ranges, "Ranges are compressed, unlike pieces from peers", "Do not compress responses to Range."),
    warnOf(media, "Compressed again, so not loaded in ranges", "Do not compress images, media and archives."),
    // Development servers do not compress.
    plain.length > 0 &&
      scope !== "loopback" &&
      warning(
        `${plainBytes} came uncompressed: ${someOf(plain.map(({ url }) => url.pathname))}.`,
        "Enable gzip or Brotli for JavaScript and JSON.",
      ),
  ];
  return worstOf(findings, ok("No Content-Encoding keeps a sampled file from peers."));
}
