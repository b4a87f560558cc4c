import { RivuletError } from "../base/errors.ts";
import { VERSION } from "../base/version.ts";

/** Shows the site's owner on the console what is wrong. */
export function warnInConsole(error: unknown): void {
  console.error(`[rivulet] ${error instanceof RivuletError ? `${error.code}: ${error.message}` : error}`);
}

const otherVersions = new Set<string>();

/** Says once for each script that it is of another release than this one. Those of 0.1.0 name no version. */
export function warnOfOtherVersion(script: string, version = "0.1.0"): void {
  if (version === VERSION || otherVersions.has(script)) return;
  otherVersions.add(script);
  warnInConsole(
    `This page mixes Rivulet ${VERSION} with ${script} of ${version}. Serve all scripts from one release; if you do, this browser has kept an older one.`,
  );
}

/** What a listener throws is the page's own error, and must not stop Rivulet. */
export function reportListenerError(error: unknown): void {
  (globalThis.reportError ?? console.error)(error);
}
