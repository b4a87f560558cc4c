import { warnInConsole } from "./console.ts";

/** True before Chromium 85, which brought `replaceAll`. Apps for old TVs polyfill that, but cannot add the `WeakRef` of 84. */
export function isOldBrowser(): boolean {
  return typeof document === "object" && !(typeof WeakRef === "function" && "replaceAll" in String.prototype);
}

/**
 * Runs the start of a script or an adapter. Undefined in an old browser, where nothing runs, and after an exception, which
 * only the console gets.
 * @throws RivuletError for a mistake of the caller.
 */
export function guarded<Result>(enter: () => Result): Result | undefined {
  try {
    return isOldBrowser() ? undefined : enter();
  } catch (error) {
    if (Object(error).name === "RivuletError") throw error;
    return void warnInConsole(error);
  }
}
