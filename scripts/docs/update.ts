// npm run docs
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../root.mjs";
import { FOLDER, referencePages } from "./reference.ts";

const pages = await referencePages();
rmSync(join(root, FOLDER), { recursive: true, force: true });
mkdirSync(join(root, FOLDER));
for (const [file, text] of pages) writeFileSync(join(root, file), text);
