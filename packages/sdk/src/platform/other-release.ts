import { RivuletError } from "../base/errors.ts";
import { VERSION } from "../base/version.ts";
import { say } from "./console.ts";

/* Scripts of two releases never work together, so what they pass to each other may change freely. */

export function otherReleaseMessage(script: string): string {
  return `${script} is not from Rivulet ${VERSION}, and two releases do not work together. Update all scripts, and purge cached copies.`;
}

export function otherReleaseError(script: string): RivuletError {
  return new RivuletError("unsupported-browser", otherReleaseMessage(script));
}

/** The console gets the first script that is. */
export function isOtherRelease(script: string, version: string | undefined): boolean {
  if (version !== VERSION) say("other-release", otherReleaseMessage(script), "error");
  return version !== VERSION;
}

export interface Versioned {
  readonly version: string;
}

/** Check it where a script is first used. One that failed to load would make `rivulet.js` download the engine. */
export function hasOtherLoader({ version }: Versioned): boolean {
  return isOtherRelease("rivulet.js", version);
}
