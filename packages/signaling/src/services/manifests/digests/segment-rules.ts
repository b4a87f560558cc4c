import { covers, readPrefix } from "../../../admission/url-prefixes.ts";
import type { ManifestOptions } from "../../../config/options.ts";
import { type Failure, failed } from "../common/failure.ts";
import { withoutQuery } from "../common/quoting.ts";
import { hasValidator, type ResponseHead } from "../origin/response-head.ts";
import type { Folder } from "./origin-capabilities.ts";

/** What sign-in pages and error messages come as. Segments come with any other type, or none. */
const PAGE = /^(text\/html|application\/(xhtml\+xml|(\w+\+)?json))\s*(;|$)/i;
const MEDIA = /^(audio|video|application\/(mp4|octet-stream))/i;

function isPage(mediaType = ""): boolean {
  return PAGE.test(mediaType);
}

/** Set if the owner has excluded one of these playlists or segments, which are canonical URLs. */
export function exclusion(names: readonly string[], options: ManifestOptions): Failure | undefined {
  const { manifestExclude } = options;
  const name = manifestExclude.length > 0 ? names.find((one) => isListed(manifestExclude, one)) : undefined;
  if (name === undefined) return undefined;
  return failed("resource-excluded", `${withoutQuery(name)} is excluded by --manifest-exclude.`);
}

/** The owner may have percent-encoded a prefix in another way than the URL. */
function isListed(written: readonly string[], name: string): boolean {
  const prefixes = written.flatMap((prefix) => readPrefix(prefix) ?? []);
  return covers(prefixes, name);
}

/** Why a response cannot be shared as the segment with this canonical URL. `isOfTarget`: it only supplies the bytes. */
export function objection(
  { mediaType = "", privateBy, validators }: ResponseHead,
  about: {
    readonly name: string;
    readonly folder: Folder;
    readonly options: ManifestOptions;
    readonly isOfTarget: boolean;
  },
): Failure | undefined {
  const { name, folder, options, isOfTarget } = about;
  const isOdd =
    folder.hasValidators && !hasValidator(validators) && mediaType !== "" && !MEDIA.test(mediaType);
  if (isPage(mediaType) || isOdd) return notMedia(name);
  // With tokens the owner has declared that a login only admits.
  if (
    !privateBy ||
    isOfTarget ||
    options.manifestRequireToken ||
    isListed(options.manifestSharePrivate, name)
  )
    return undefined;
  return failed(
    "resource-private",
    `${withoutQuery(name)} has "${privateBy}", so viewers may get different bytes. ` +
      "If all get the same, remove the header, or name its folder in --manifest-share-private.",
  );
}

/** The same by the first bytes of a response, whatever its type. */
export function objectionToBytes(start: Uint8Array, name: string): Failure | undefined {
  const text = Buffer.from(start.subarray(0, 64)).toString();
  return /^\s*<(!doctype html|html)/i.test(text) ? notMedia(name) : undefined;
}

function notMedia(name: string): Failure {
  return failed(
    "resource-not-media",
    `${withoutQuery(name)} responded with a page instead of the segment, such as a sign-in or maintenance page. ` +
      "If viewers can play it, it needs their login: see --manifest-credentials-file.",
  );
}
