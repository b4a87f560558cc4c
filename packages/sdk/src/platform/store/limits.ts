import { MIB } from "../../base/bytes.ts";
import { isSmallDevice, memoryLimit } from "../device.ts";

/** The defaults of the options `quotaBytes` and `memoryBytes` on a desktop. */
export const DEFAULT_QUOTA_BYTES = 512 * MIB;
export const DEFAULT_MEMORY_BYTES = 96 * MIB;

/** A TV's apps share a few GB of flash, which wears faster when it is full. This holds four minutes at 4 Mbit/s. */
const SMALL_QUOTA_BYTES = 128 * MIB;

interface StoreLimits {
  readonly quotaBytes: number;
  readonly memoryBytes: number;
}

/** Those two options, each as given or with this device's default. */
export function storeLimits({
  quotaBytes = isSmallDevice() ? SMALL_QUOTA_BYTES : DEFAULT_QUOTA_BYTES,
  memoryBytes = memoryLimit(DEFAULT_MEMORY_BYTES),
}: Partial<StoreLimits>): StoreLimits {
  return { quotaBytes, memoryBytes };
}
