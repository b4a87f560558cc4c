import { formatBytes } from "../../base/bytes.ts";
import { minute, second } from "../../base/time.ts";
import { isolated } from "./bidi.ts";
import type { Translate } from "./texts.ts";

export function joinFacts(facts: readonly string[]): string {
  const line = facts.join("");
  return facts.map((fact) => isolated(fact, line)).join(" · ");
}

/** The same, for a line that may be too narrow for all: it breaks between two of them. */
export function sideBySide(facts: readonly string[]): string {
  return joinFacts(facts.map((fact) => fact.replaceAll(" ", "\u00a0")));
}

export function formatRate(bytesPerSecond: number): string {
  return `${formatBytes(bytesPerSecond).replace(" ", "\u00a0")}/s`;
}

/** "3 files · 1.24 MB". */
export function formatFiles(text: Translate, count: number, sizeBytes: number): string {
  return joinFacts([text("files.count", { count }), formatBytes(sizeBytes)]);
}

/** "12.0 MB of 30.0 MB". */
export function formatPart(text: Translate, doneBytes: number, totalBytes: number): string {
  return text("common.part", { done: formatBytes(doneBytes), size: formatBytes(totalBytes) });
}

/** Rounded, so that the estimate does not change with each update. */
export function formatRemaining(text: Translate, ms: number): string {
  const seconds = Math.max(1, Math.ceil(ms / second));
  if (seconds < 60)
    return text("time.seconds", { count: seconds <= 10 ? seconds : Math.ceil(seconds / 5) * 5 });
  const minutes = Math.round(ms / minute);
  if (minutes < 60) return text("time.minutes", { count: minutes });
  const hours = Math.floor(minutes / 60);
  return hours < 24 ? text("time.hours", { hours, minutes: minutes % 60 }) : text("time.days");
}

/** 0 to 1, and 1 only when all is done. */
export function ratioOf(doneBytes: number, totalBytes: number): number {
  return totalBytes === 0 ? 1 : Math.min(1, doneBytes / totalBytes);
}

/** Rounded down, so that it is 100 only when all is done. */
export function percentOf(ratio: number): number {
  return Math.floor(ratio * 100);
}
