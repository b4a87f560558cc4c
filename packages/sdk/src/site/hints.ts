import { attempt } from "../base/attempt.ts";
import { KIB } from "../base/bytes.ts";
import type { ManifestIndex } from "../client/manifest/manifest-index.ts";
import type { Plugin } from "../client/session/plugin.ts";
import { parameterNames, withoutParameters } from "../content/url-query.ts";
import { say } from "../platform/console.ts";

/** Smaller files, such as icons, have common names and save little. */
const MIN_BYTES = 16 * KIB;

const ATTRIBUTES = {
  ignoreQuery: "data-ignore-query",
  ignorePath: "data-ignore-path",
  mirrors: "data-mirrors",
} as const;

type UrlOptions = { readonly [Option in keyof typeof ATTRIBUTES]?: readonly unknown[] | undefined };

/** A listed URL, and the option by which an unlisted one would name it. */
type Candidate = readonly [listed: string, option: keyof typeof ATTRIBUTES, values: readonly string[]];

export const hints: Plugin = {
  start({ parts: { options, environment }, manifests }) {
    const urlHints = new UrlHints(options.manifest || environment.pageUrl, options);
    return {
      onMissed(url, mayBeMedia) {
        if (manifests.listing(url, mayBeMedia)) return;
        // This runs inside the page's requests and observers, which a hint must not fail.
        for (const { manifest } of manifests.all) attempt(() => urlHints.missed(manifest, url, mayBeMedia));
      },
    };
  },
};

/**
 * Suggests an option on the console, once each, when an unlisted URL resembles a listed one.
 * Only the owner knows if both are the same file.
 */
export class UrlHints {
  readonly #manifestUrl: string;
  readonly #options: UrlOptions;

  constructor(manifestUrl: string, options: UrlOptions = {}) {
    this.#options = options;
    this.#manifestUrl = manifestUrl;
  }

  /** `url`: an absolute one that was not found. `mayBeMedia`: a player may request it, and find it then. */
  missed(manifest: ManifestIndex, url: string, mayBeMedia = false): void {
    if (![url, manifest.base].every((one) => /^https?:/.test(one)) || manifest.isListed(url)) return;
    if (mayBeMedia && manifest.findMedia(url) !== undefined) return;
    for (const [listed, option, values] of this.#candidates(manifest, url)) {
      const index = manifest.find(listed);
      if (index === undefined) continue;
      if (manifest.resource(index).sizeBytes <= MIN_BYTES) return;
      // Without the query, which may be a credential.
      const shown = url.replace(/\?.*/s, "?…");
      const fix = this.#options[option]?.length
        ? `add ${values.join(", ")} to ${option} (${ATTRIBUTES[option]})`
        : `set ${option}: ${JSON.stringify(values)} (${ATTRIBUTES[option]}="${values.join(",")}")`;
      const why = `${shown} is not in the manifest and comes from the origin.`;
      return say(
        option,
        `${why} If it always has the same bytes as ${manifest.listedUrl(index)}, ${fix}.`,
        "info",
      );
    }
  }

  *#candidates(manifest: ManifestIndex, url: string): Generator<Candidate> {
    const names = parameterNames(manifest.canonical(url));
    // `?3fa9c1` has another name in each version.
    for (const name of names)
      yield [
        withoutParameters(url, (one) => one === name),
        "ignoreQuery",
        [url.includes(`${name}=`) ? name : "*"],
      ];
    const { origin, pathname } = new URL(url);
    if (names.length > 1) yield [origin + pathname, "ignoreQuery", names];

    for (const pattern of tokenPatterns(pathname))
      yield [origin + pathname.replace(new RegExp(pattern, "g"), ""), "ignorePath", [pattern]];

    const folder = new URL(".", manifest.base);
    for (let end = 1; end > 0; end = pathname.indexOf("/", end) + 1) {
      const mirror = origin + pathname.slice(0, end);
      // Other folders of the same host mostly have other files, unless the manifest was redirected from there.
      if (origin !== folder.origin || mirror === new URL(".", this.#manifestUrl).href)
        yield [folder.href + pathname.slice(end), "mirrors", [mirror]];
    }
  }
}

/** Regular expressions for the parts of a path that look like a token or a version. */
function* tokenPatterns(path: string): Generator<string> {
  for (const [, name] of path.matchAll(/\/([\w-]+=)[^/]*(?=\/)/g)) yield `/${name}[^/]*`;
  if (/\/v\d[\d.]*\//.test(path)) yield "/v\\d[\\d.]*(?=/)";
  for (const [, before, token = ""] of path.matchAll(/([/._-])([0-9a-f]{6,})(?=[/._-])/g))
    if (/\d/.test(token)) yield `${before === "." ? "\\." : before}[0-9a-f]{${token.length}}(?=[/._-])`;
}
