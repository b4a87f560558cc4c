let nativeFetch: typeof fetch | undefined;

/** The network itself, also where the Service Worker's `fetch` was replaced. */
export const fetchNetwork: typeof fetch = (...request) => (nativeFetch ?? fetch)(...request);

/** Other scripts of this Service Worker get `replacement` as their `fetch`. */
export function replaceFetch(scope: { fetch: typeof fetch }, replacement: typeof fetch): void {
  nativeFetch = scope.fetch.bind(scope);
  scope.fetch = replacement;
}
