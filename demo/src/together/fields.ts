/** The fields of what a member sent, which may be any JSON, or bytes. */
export function fieldsOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null ? (value as Record<string, unknown>) : {};
}

export function isBetween(value: unknown, least: number, most: number): value is number {
  return typeof value === "number" && value >= least && value <= most;
}

/** A member's text as one line of at most `length` UTF-16 units, and "" for anything else. */
export function lineOf(value: unknown, length: number): string {
  if (typeof value !== "string") return "";
  return (
    (value.length > length ? `${value.slice(0, length - 1)}…` : value)
      // Direction marks would turn the words around a name; the cut may leave half a character.
      .replace(/[\p{Bidi_Control}\p{Surrogate}]/gu, "")
      .replace(/[\p{Control}\s]+/gu, " ")
      .trim()
  );
}
