/** Stands for a value that nobody has reported. */
export const NONE = "–";

const COUNT = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const TIME = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });

export function count(value: number): string {
  return COUNT.format(value);
}

export function counted(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

export function bytes(value: number): string {
  return scaled(value, ["B", "kB", "MB", "GB", "TB", "PB"]);
}

export function bitrate(value: number | undefined): string {
  return value === undefined ? NONE : scaled(value, ["bit/s", "kbit/s", "Mbit/s", "Gbit/s"]);
}

export function duration(ms: number | undefined): string {
  if (ms === undefined) return NONE;
  if (ms < 120_000) return scaled(ms, ["ms", "s"]);
  return ms < 7_200_000 ? `${count(ms / 60_000)}\u00a0min` : `${count(ms / 3_600_000)}\u00a0h`;
}

/** Says 0 and 100 only when it is so. */
export function percent(share: number | undefined): string {
  if (share === undefined) return NONE;
  const value = 100 * share;
  if (value > 0 && value < 0.01) return "<\u00a00.01\u00a0%";
  const rounded = value < 10 ? Number(value.toPrecision(value < 0.1 ? 1 : 2)) : Math.round(value);
  return `${share < 1 ? Math.min(99, rounded) : rounded}\u00a0%`;
}

export function stalledTime(share: number | undefined): string {
  return share === 0 ? "No stalls" : percent(share);
}

export function unlessZero(value: number, format: (value: number) => string): string {
  return value > 0 ? format(value) : NONE;
}

/** A share in percent, with its sign and without a unit. */
export function signed(share: number): string {
  const size = Math.abs(100 * share);
  const text = size < 10 ? String(Number(size.toFixed(size < 1 ? 2 : 1))) : count(size);
  return text === "0" ? text : `${share < 0 ? "−" : "+"}${text}`;
}

/** In the browser's time zone. */
export function clockTime(epochMs: number): string {
  return TIME.format(epochMs);
}

/** Decimal units, with three digits. */
function scaled(value: number, units: readonly string[]): string {
  let unit = 0;
  while (value / 1000 ** unit >= 999.5 && unit < units.length - 1) unit++;
  const size = value / 1000 ** unit;
  return `${size.toFixed(unit === 0 || size >= 99.95 ? 0 : size >= 9.995 ? 1 : 2)}\u00a0${units[unit]}`;
}
