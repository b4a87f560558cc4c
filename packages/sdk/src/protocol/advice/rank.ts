import { type ContentKind, REASON_ADVICE, rankReasons } from "../signaling/reason-texts.ts";
import type { FallbackReason, OriginBytesByReason } from "../signaling/report.ts";
import { type Advice, CAUSES, type CauseName } from "./causes.ts";

/** What is known of a page, or of an audience. */
export interface Evidence {
  readonly found?: readonly (Advice | undefined)[];
  readonly originBytes?: Partial<OriginBytesByReason> | undefined;
  /** Undefined where it is unknown, or mixed. */
  readonly content?: ContentKind | undefined;
}

/** Ranks why bytes come from the origin: first the mistakes in the set-up, then the fallback reasons by their bytes. */
export function rankCauses({
  found = [],
  originBytes,
  content,
}: Evidence): Advice<CauseName | FallbackReason>[] {
  const mistakes = CAUSES.flatMap((name) => found.find((advice) => advice?.cause === name) ?? []);
  const reasons = rankReasons(originBytes).map(([cause]) => {
    const text = REASON_ADVICE[cause];
    const fix = content && (text[content] ?? (content === "patientFiles" ? text.files : undefined));
    return { cause, why: text.why, fix: fix ?? text.advice };
  });
  return [...mistakes, ...reasons];
}
