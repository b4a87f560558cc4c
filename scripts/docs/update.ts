// npm run docs
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { writeResultPages } from "../../bench/results/pages.ts";
import { root } from "../root.ts";
import { FOLDER, referencePages, WRITTEN_PAGES } from "./reference.ts";

const pages = await referencePages();
for (const name of readdirSync(join(root, FOLDER)))
  if (!WRITTEN_PAGES.includes(`${FOLDER}/${name}`)) rmSync(join(root, FOLDER, name));
for (const [file, text] of pages) writeFileSync(join(root, file), text);
writeResultPages();
