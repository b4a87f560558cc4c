import { spawn } from "node:child_process";
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { root } from "../../scripts/root.ts";
import { draftOf } from "../assets/generate.ts";

const PROGRAM = join(import.meta.dirname, "../assets/generate-main.ts");

export interface BackgroundGallery {
  /** Resolves with whether the folder was filled. */
  readonly done: Promise<boolean>;
  /** Leaves no unfinished files. */
  stop(): Promise<void>;
}

/** Runs `ensureGenerated` in a process of its own, because one image would block the server for seconds. */
export function drawInBackground(dir: string, tell: (sentence: string) => void): BackgroundGallery {
  tell("Generating the gallery's images in the background (first start only). The video does not need them.");
  const draft = draftOf(dir);
  const child = spawn(process.execPath, ["--conditions=rivulet-source", PROGRAM, dir, draft], {
    cwd: root,
    stdio: ["ignore", "ignore", "inherit"],
  });
  const done = once(child, "close").then(async ([code]) => {
    await rm(draft, { recursive: true, force: true });
    if (code) tell("The gallery's images could not be generated. The next start tries again.");
    return code === 0;
  });
  return {
    done,
    async stop() {
      child.kill("SIGKILL");
      await done;
    },
  };
}
