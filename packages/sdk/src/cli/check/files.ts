import { formatBytes, KIB } from "../../base/bytes.ts";
import { isCompressible } from "../../base/http.ts";
import { someOf } from "../../base/names.ts";
import { contentEncoding } from "../../platform/origin/responses.ts";
import { counted } from "../prepare/summary.ts";
import type { Scope } from "./addresses.ts";
import { type Finding, type Found, failed, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import { chooseFiles, isPage, type Sample, sampleFile } from "./file-sample.ts";
import { type HttpResponse, mediaTypeIn, missingAs } from "./http-client.ts";
import type { SiteManifest } from "./manifest-reader.ts";
import type { Setup } from "./tag.ts";

export function regenerate({ index }: SiteManifest): string {
  if (index.live) return "Check that `rivulet manifest --watch` runs, and uploads.";
  return "Generate the manifest after every other build step, deploy it with the files, and purge your CDN. Exclude files that the CDN transforms.";
}

/** Smaller text is not worth a warning when it is not compressed. */
const MIN_COMPRESSED_BYTES = 32 * KIB;

export function pathsOf(samples: readonly Sample[]): string {
  return someOf(samples.map(({ file }) => file.url.pathname));
}

export async function checkStaleness(
  setup: Setup,
  manifest: SiteManifest,
): Promise<Found<readonly Sample[]>> {
  const files = chooseFiles(setup, manifest);
  if (files.length === 0) stop(skipped("The manifest lists no file to compare."));
  const samples = await Promise.all(files.map((file) => sampleFile(setup.visitor, file)));
  const those = (verdict: Sample["verdict"]) => samples.filter((one) => one.verdict === verdict);
  const [same, denied] = [those("same"), those("denied")];
  if (denied.length === samples.length && setup.options.authHeaders)
    stop(skipped("The files need a viewer's login."));
  // Hosts rewrite and move HTML, and it comes from the origin in any case.
  const isFile = ({ file }: Sample) => !isPage(file);
  const [changed, missing] = [those("changed").filter(isFile), those("missing").filter(isFile)];
  const pages = those("changed").filter((one) => !isFile(one));
  const fix = regenerate(manifest);
  const isMisplaced = missing.length === samples.filter(isFile).length && !manifest.index.live;
  const statuses = [...new Set(missing.map(({ response }) => missingAs(response)))];
  const findings = [
    changed.length > 0 && failed(`Changed since the manifest was generated: ${pathsOf(changed)}.`, fix),
    missing.length > 0 &&
      failed(
        `Listed, but the origin returns ${statuses.join(" or ")}: ${pathsOf(missing)}.`,
        isMisplaced
          ? `The manifest's paths are relative to ${manifest.index.folder}. Put it next to the files, or set \`rivulet manifest --base\`.`
          : fix,
      ),
    pages.length > 0 &&
      warning(
        `${pathsOf(pages)} differs from the manifest, so peers cannot prefetch the files of such pages.`,
        "Regenerate the manifest. If your server rewrites HTML, exclude it.",
      ),
    denied.length > 0 &&
      warning(
        `Access denied, so not compared: ${pathsOf(denied)}.`,
        "Unless they need a login or a signed URL, check that they are deployed and public.",
      ),
  ];
  const fine = ok(`Compared ${counted(same.length, "file")} by size and hash.`);
  return { ...worstOf(findings, fine), value: samples };
}

export function checkRanges(samples: readonly Sample[]): Finding {
  // A range of a compressed file is a matter of compression.
  const tried = samples.filter(({ file, range }) => range && range !== "encoded" && !isPage(file));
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
    ({ verdict, response }) =>
      verdict === "same" && contentEncoding(response.headers) && !isCompressible(mediaTypeIn(response)),
  );
  const plain = overhead.filter(
    ({ body, headers }) => body.length >= MIN_COMPRESSED_BYTES && !contentEncoding(headers),
  );
  const plainBytes = formatBytes(plain.reduce((sum, { body }) => sum + body.length, 0));
  const findings = [
    decoded.length > 0 &&
      warning(
        `Browsers decode ${pathsOf(decoded)} to other bytes than the manifest lists, so peers are not used.`,
        "List the uncompressed files, and let the server compress them.",
      ),
    ranges.length > 0 &&
      warning(
        `The origin sends ranges of the compressed file for ${pathsOf(ranges)}, which cannot be combined with pieces from peers.`,
        "Store the files uncompressed, and compress only responses to requests without Range.",
      ),
    media.length > 0 &&
      warning(
        `The origin compresses ${pathsOf(media)} again, so Rivulet requests no ranges of such files.`,
        "Turn off gzip and Brotli for images, audio, video and archives.",
      ),
    // Development servers do not compress.
    plain.length > 0 &&
      scope !== "loopback" &&
      warning(
        `Each new visitor downloads ${plainBytes} uncompressed: ${someOf(plain.map(({ url }) => url.pathname))}.`,
        "Enable gzip or Brotli for JavaScript and JSON.",
      ),
  ];
  return worstOf(findings, ok("No Content-Encoding keeps a sampled file from peers."));
}
