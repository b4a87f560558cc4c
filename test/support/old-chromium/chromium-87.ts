import { program } from "../../../scripts/setup/programs.ts";
import { launchQtWebEngine, type OldChromium, type OldChromiumOptions } from "./launch.ts";

/** The engine of LG's TVs of 2022. */
export function launchChromium87(options: OldChromiumOptions = {}): Promise<OldChromium> {
  return launchQtWebEngine(program("chromium-87"), options);
}
