/** What tells the kind of device, in a page and in a worker. */
export interface DeviceLike {
  readonly userAgent?: string;
  /** GiB, rounded to a power of two. Only Chromium reports it. */
  readonly deviceMemory?: number;
}

/** Samsung, LG and Hisense say `SMART-TV` or `SmartTV`, a Chromecast `CrKey`, and a Fire TV's model begins with `AFT`. */
const TV = /(Smart|Hbb|Android|Google).?TV|CrKey|Chromecast|; AFT|BRAVIA|VIDAA|Mi(TV|Box)/i;

/** A TV, or a stick or box for one. Many Android boxes give only a model number, and are not recognized. */
export function isTv({ userAgent = "" }: DeviceLike): boolean {
  return TV.test(userAgent);
}

/** A TV counts whatever it reports: it has 1 to 1.5 GB for the system, the decoder and all apps, and ends one that takes too much. */
export function isSmallDevice(device: DeviceLike = globalThis.navigator ?? {}): boolean {
  return isTv(device) || (device.deviceMemory as number) <= 2;
}

/** The size of a cache in memory on this device. Half still holds several segments of HD video. */
export function memoryLimit(desktopBytes: number): number {
  return isSmallDevice() ? desktopBytes / 2 : desktopBytes;
}
