import { program } from "../../../scripts/setup/programs.ts";
import { launchQtWebEngine, type OldChromium, type OldChromiumOptions } from "./launch.ts";

/**
 * The engine of Samsung's TVs of 2020, which is too old for Rivulet. It has no H.264, and of Puppeteer's ways to run code only
 * `evaluate` works. It is a large download, so only a `*.full.test.ts` imports this file.
 */
export function launchChromium69(options: OldChromiumOptions = {}): Promise<OldChromium> {
  return launchQtWebEngine(program("chromium-69"), options);
}
