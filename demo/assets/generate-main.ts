// Takes the folder and its draft. `demo/server/background-gallery.ts` runs it.
import { constants, setPriority } from "node:os";
import { ensureGenerated, GENERATED_DIR } from "./generate.ts";

const [dir = GENERATED_DIR, draft] = process.argv.slice(2);
// A viewer that is short of CPU stops uploading.
setPriority(constants.priority.PRIORITY_LOW);
await ensureGenerated(dir, { draft });
