import { Emitter } from "../../base/emitter.ts";
import { type Conditions, type SharingLimit, strictest } from "../../platform/conditions.ts";
import type { CpuLimit } from "../cpu/governor.ts";
import type { Switches } from "./switches.ts";

/** What the page, the visitor and the browser allow, and what the CPU and the network link have room for. */
export class PageConditions implements Conditions {
  readonly #device: Conditions;
  readonly #switches: Switches;
  readonly #emitter = new Emitter<{ change: SharingLimit }>();
  #cpuLimit: CpuLimit = "none";
  #isBandwidthLow = false;

  constructor(device: Conditions, switches: Switches) {
    this.#switches = switches;
    this.#device = device;
  }

  get sharingLimit(): SharingLimit {
    if (!this.#switches.peers) return "no-peers";
    return strictest([this.#device.sharingLimit, this.#cpuLimit, this.#isBandwidthLow && "no-uploads"]);
  }

  /** Only the device's. */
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

  /** The listener is also called when only a switch, `cpuLimit` or `isBandwidthLow` changes. */
  onChange(listener: (sharingLimit: SharingLimit) => void): () => void {
    const stops = [
      this.#emitter.on("change", listener),
      this.#switches.on("change", () => listener(this.sharingLimit)),
      this.#device.onChange(() => listener(this.sharingLimit)),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }
}
