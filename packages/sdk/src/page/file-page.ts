/** Why a script from this URL has not loaded, if its scheme is the cause. A page that may read local files has an origin. */
export function fileAdvice(url = ""): string | undefined {
  return url.startsWith("file:") && globalThis.origin === "null"
    ? "A file: page cannot load modules. Serve it from https, localhost or an app's scheme, or give its WebView file access."
    : undefined;
}
