import { asFastMs } from "../as-fast.ts";
import type { BrowserName } from "../browsers.ts";
import { fieldName } from "../results.ts";
import type { Measurements } from "./stage.ts";

export const RETURN_SIZES = ["200k", "5M", "40M", "500M"] as const;
export type ReturnSize = (typeof RETURN_SIZES)[number];
export const BYTES_OF: Readonly<Record<ReturnSize, number>> = {
  "200k": 200e3,
  "5M": 5e6,
  "40M": 40e6,
  "500M": 500e6,
};

export interface ReturnCell {
  readonly browser: BrowserName;
  readonly size: ReturnSize;
}

/** At most a tenth or 30 ms slower, whichever is more. */
export function isAsFast(rivuletMs: number, plainMs: number): boolean {
  return rivuletMs <= asFastMs(plainMs);
}

/** Prefixes each field with its cell, as in `firefox5MPlainMs`. Chromium with 40 MB has the bare names, which the docs quote. */
export function fieldsOf({ browser, size }: ReturnCell, measured: Measurements): Measurements {
  if (browser === "chromium" && size === "40M") return measured;
  return Object.fromEntries(
    Object.entries(measured).map(([name, value]) => [fieldName(browser + size, name), value]),
  );
}
