import { Emitter } from "../../base/emitter.ts";
import { type Conditions, type SharingLimit, strictest } from "../../platform/conditions.ts";
import type { CpuLimit } from "../cpu/governor.ts";

/** What the visitor and the browser allow, and what the CPU and the network link have room for. */
export class PageConditions implements Conditions {
  readonly #device: Conditions;
  readonly #emitter = new Emitter<{ change: SharingLimit }>();
  #cpuLimit: CpuLimit = "none";
  #isBandwidthLow = false;

  constructor(device: Conditions) {
    this.#device = device;
  }

  get sharingLimit(): SharingLimit {
    return strictest([this.#device.sharingLimit, this.#cpuLimit, this.#isBandwidthLow && "no-uploads"]);
  }

  /** Without `cpuLimit` and `isBandwidthLow`. */
  get because(): Conditions["because"] {
    return this.#device.because;
  }

  get relayOnly(): boolean {
    return this.#device.relayOnly;
  }

  get cpuLimit(): CpuLimit {
    return this.#cpuLimit;
  }

  setCpuLimit(limit: CpuLimit): void {
    this.#cpuLimit = limit;
    this.#emitter.emit("change", this.sharingLimit);
  }

  /** A player needs all the bandwidth; see `Headroom`. Its segments do not come from peers either. */
  get isBandwidthLow(): boolean {
    return this.#isBandwidthLow;
  }

  setBandwidthLow(isLow: boolean): void {
    this.#isBandwidthLow = isLow;
    this.#emitter.emit("change", this.sharingLimit);
  }

  /** The listener is also called when only `cpuLimit` or `isBandwidthLow` changes. */
  onChange(listener: (sharingLimit: SharingLimit) => void): () => void {
    const stops = [
      this.#emitter.on("change", listener),
      this.#device.onChange(() => listener(this.sharingLimit)),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }
}
