import { parseUrl } from "../../platform/urls.ts";

/** unpkg and jsDelivr serve `rivulet.js` at the package's name, with a version or without. */
const SHORT_ADDRESS = /\/@rivulet\/sdk(@[^/?#]*)?([?#].*)?$/;
/** A last path segment without a dot is a folder. */
const FOLDER = /(^|\/)[^/.?#]+$/;

interface ScriptTag {
  /** The absolute URL of `rivulet.js`; empty where it is inlined. */
  readonly src: string | undefined;
  /** `data-engine`: a folder, or any file in it. */
  readonly engine: string | undefined;
  readonly version: string | undefined;
}

/** The URL that the names of Rivulet's other scripts are relative to. */
export function scriptsFolder({ src, engine, version }: ScriptTag, baseUrl: string): string {
  if (engine) return parseUrl(engine.replace(FOLDER, "$&/"), baseUrl)?.href ?? engine;
  return (src || baseUrl).replace(SHORT_ADDRESS, `/@rivulet/sdk@${version}/dist/`);
}
