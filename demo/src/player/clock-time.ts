/** The time of day as the stream's burnt-in clock shows it: in UTC, which is the same for every viewer. */
export function clockTime(date: Date): string {
  return date.toISOString().slice("2026-01-01T".length, -"00Z".length);
}

/** "6.3 s" */
export function formatSeconds(seconds: number): string {
  return `${seconds.toFixed(1)} s`;
}
