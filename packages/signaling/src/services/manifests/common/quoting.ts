const MAX_QUOTED_CHARACTERS = 200;

/** Untrusted text for a message: on one line, and short. */
export function quoted(text: string): string {
  return JSON.stringify(
    text.length > MAX_QUOTED_CHARACTERS ? `${text.slice(0, MAX_QUOTED_CHARACTERS)}…` : text,
  );
}

/** A URL or a path up to its `?`. */
export function stripQuery(url: string): string {
  return url.replace(/\?.*/s, "");
}

/** For messages. Queries may contain signatures. */
export function withoutQuery(url: string): string {
  return quoted(stripQuery(url));
}
