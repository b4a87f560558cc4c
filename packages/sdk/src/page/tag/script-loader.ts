import { RivuletError } from "../../base/errors.ts";
import { VERSION } from "../../base/version.ts";
import { otherReleaseError, type Versioned } from "../../platform/other-release.ts";
import { trustedUrl } from "../../platform/trusted-url.ts";
import { parseUrl } from "../../platform/urls.ts";
import { fileAdvice } from "../file-page.ts";
import type { Loader, Modules } from "../visit/loader.ts";
import { scriptsFolder } from "./scripts-folder.ts";

/** The scripts that only a script tag loads. Their callers know their exports. */
export type TagScript = "site" | "viewer" | "beacon" | "native" | "panel";

type Scripts = Modules & Record<TagScript, unknown>;

export interface BuiltScripts {
  /** For each script's URL. It changes with their contents, so that no cache mixes two releases. */
  readonly query: string;
  /** SHA-256 in base64, by name. */
  readonly hashes: Readonly<Record<string, string>>;
}

/** Finds and loads the other scripts, with the script tag's nonce, and with Subresource Integrity (SRI) if the tag has it. */
export class ScriptLoader implements Loader {
  declare readonly tag: HTMLScriptElement | undefined;
  readonly #built: BuiltScripts;
  readonly #folder: string;
  /** Set once a script was of another release. No further one is downloaded. */
  #refusal: RivuletError | undefined;

  constructor(built: BuiltScripts, tag: HTMLScriptElement | undefined) {
    this.tag = tag;
    this.#built = built;
    this.#folder = scriptsFolder(
      { src: tag?.src, engine: tag?.dataset.engine, version: VERSION },
      document.baseURI,
    );
  }

  /** Has the browser fetch something. The element does not stay in the page. */
  add(attributes: Partial<HTMLLinkElement | HTMLScriptElement>, name = "link"): void {
    const element = Object.assign(document.createElement(name), { nonce: this.tag?.nonce ?? "" }, attributes);
    for (const type of ["load", "error"]) element.addEventListener(type, () => element.remove());
    document.head.append(element);
  }

  preload(name: keyof Scripts): void {
    if (!this.#refusal) this.add(this.linkTo(name));
  }

  /** @throws RivuletError `unsupported-browser`, also for a script of another release. */
  async load<Name extends keyof Scripts>(name: Name): Promise<Scripts[Name]> {
    if (this.#refusal) throw this.#refusal;
    const module = (await this.import(name)) as Scripts[Name] & Versioned;
    if (module.version !== VERSION) {
      this.#refusal = otherReleaseError(`rivulet-${name}.js`);
      throw this.#refusal;
    }
    return module;
  }

  /**
   * As `load`, but takes a script of any release.
   * @throws RivuletError `unsupported-browser`. Browsers log the cause themselves, and do not tell the page.
   */
  async import(name: keyof Scripts): Promise<unknown> {
    const link = this.linkTo(name);
    const { href, integrity } = link;
    try {
      // `import()` takes no hash. An element does, and `import()` of the same URL then gets the module that it checked.
      if (integrity)
        await new Promise((onload, onerror) => {
          // Unlike a script, a link needs no policy under Trusted Types.
          if (keepsPreloadedModules()) this.add({ ...link, onload, onerror });
          else this.add({ type: "module", src: trustedUrl(href), integrity, onload, onerror }, "script");
        });
      // For sites that pass this script through a bundler.
      return await import(/* webpackIgnore: true */ /* @vite-ignore */ href);
    } catch (cause) {
      const fix =
        fileAdvice(href) ??
        "Copy all rivulet*.js files there, unmodified, or set data-engine; allow them by CORS and in the CSP.";
      throw new RivuletError("unsupported-browser", `${href} did not load. ${fix}`, { cause });
    }
  }

  /** The attributes of the link that preloads a script. */
  linkTo(name: keyof Scripts): { readonly rel: string; readonly href: string; readonly integrity: string } {
    const { query, hashes } = this.#built;
    const file = `rivulet-${name}.js${query}`;
    // Without `integrity` on the tag, a host may minify the scripts again.
    const integrity = this.tag?.integrity ? `sha256-${hashes[name]}` : "";
    return { rel: "modulepreload", href: parseUrl(file, this.#folder)?.href ?? file, integrity };
  }
}

/** True of Chromium and Firefox, and not known of Safari. A module that was fetched a second time would run unchecked. */
function keepsPreloadedModules(): boolean {
  return (
    document.createElement("link").relList.supports("modulepreload") && !navigator.vendor.startsWith("Apple")
  );
}
