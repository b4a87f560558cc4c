import type { ConditionPolicy, Conditions } from "../platform/conditions.ts";
import { MAX_CHUNK_BYTES } from "../protocol/limits.ts";
import type { CheckedOptions } from "./options.ts";

/** Whether a page currently exchanges data with peers, and what limits that. */
export interface Sharing {
  /** Whether it downloads from peers. */
  readonly downloads: boolean;
  /** Whether it uploads to peers. */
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
