import { Emitter } from "../../base/emitter.ts";
import type { GivenOptions } from "../options.ts";

/** The options that `setUpload` and `setPeers` replace. Only `false` is off. */
export type SwitchOptions = Pick<GivenOptions, "upload" | "peers">;

/** Their current values, for all tabs that use an engine. They outlive its sessions. */
export class Switches extends Emitter<{ change: undefined }> {
  upload = true;
  peers = true;

  /** A switch is off while any of these has it off. */
  set(...all: readonly SwitchOptions[]): void {
    this.upload = all.every(({ upload }) => upload !== false);
    this.peers = all.every(({ peers }) => peers !== false);
    this.emit("change", undefined);
  }
}
