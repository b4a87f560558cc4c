import type { ConditionPolicy, Conditions } from "../platform/conditions.ts";
import { MAX_CHUNK_BYTES } from "../protocol/limits.ts";
import type { CheckedOptions } from "./options.ts";

/** What a page does with other viewers as of now, and why not more. */
export interface Sharing {
  /** Whether it downloads from them. */
  readonly downloads: boolean;
  /** Whether it uploads to them. */
  readonly uploads: boolean;
  /** The options that switch something off. Empty while nothing runs; `state` and `error` then say why. */
  readonly because: readonly SharingPolicy[];
}

export type SharingPolicy = keyof ConditionPolicy | "consent" | "upload" | "uploadSlots" | "maxUploadBytes";

export function sharingOf(
  { conditions, options }: { readonly conditions: Conditions; readonly options: CheckedOptions },
  uploadedBytes: number,
): Sharing {
  const because: SharingPolicy[] = [...conditions.because];
  if (!options.upload) because.push("upload");
  if (options.uploadSlots === 0) because.push("uploadSlots");
  // Not even one more chunk may be sent.
  if (uploadedBytes + MAX_CHUNK_BYTES > options.maxUploadBytes) because.push("maxUploadBytes");
  return { downloads: conditions.sharingLimit !== "no-peers", uploads: because.length === 0, because };
}
