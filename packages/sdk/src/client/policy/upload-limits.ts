import type { Conditions } from "../../platform/conditions.ts";
import { MAX_CHUNK_BYTES } from "../../protocol/limits.ts";
import type { GivenOptions } from "../options.ts";

/** The restrictions that a page has by itself, without its site's policy. */
export type UploadLimit =
  Conditions["because"][number] | "cpu" | "bandwidth" | "upload" | "uploadSlots" | "maxUploadBytes";

interface UploadFacts {
  readonly device: Pick<Conditions, "because">;
  readonly isBandwidthLow: boolean;
  /** Only an engine measures these two. */
  readonly isCpuBusy?: boolean;
  readonly uploadedBytes?: number | undefined;
}

/** Why a page may not upload, with an engine or without. Empty if it may. */
export function uploadLimits(
  { upload, uploadSlots, maxUploadBytes }: Pick<GivenOptions, "upload" | "uploadSlots" | "maxUploadBytes">,
  { device, isBandwidthLow, isCpuBusy, uploadedBytes = 0 }: UploadFacts,
): UploadLimit[] {
  const because: UploadLimit[] = [...device.because];
  if (isCpuBusy) because.push("cpu");
  if (isBandwidthLow) because.push("bandwidth");
  if (upload === false) because.push("upload");
  if (uploadSlots === 0) because.push("uploadSlots");
  // Not even one more chunk may be sent.
  if (uploadedBytes + MAX_CHUNK_BYTES > Number(maxUploadBytes)) because.push("maxUploadBytes");
  return because;
}
