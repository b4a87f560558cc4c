const KEY = "rivulet-status-token";

/** Removes `#token=…` from the address bar and from this history entry, and returns the token. */
export function takeTokenFromUrl(): string | undefined {
  const [, token] = /^#token=(.+)$/s.exec(location.hash) ?? [];
  if (token === undefined) return undefined;
  history.replaceState(null, "", location.href.slice(0, location.href.indexOf("#")));
  try {
    // Not URLSearchParams, which would turn the plus signs of base64 into spaces.
    return decodeURIComponent(token);
  } catch {
    return token;
  }
}

export function storedToken(): string | undefined {
  return storage()?.getItem(KEY) ?? undefined;
}

/** Keeps the token for reloads of this tab; undefined forgets it. */
export function storeToken(token: string | undefined): void {
  if (token === undefined) storage()?.removeItem(KEY);
  else storage()?.setItem(KEY, token);
}

/** None under a path prefix: the origin is then a site's, whose scripts could read the token. */
function storage(): Storage | undefined {
  try {
    return /^\/status\/?$/.test(location.pathname) ? sessionStorage : undefined;
  } catch {
    // The browser blocks storage.
    return undefined;
  }
}
