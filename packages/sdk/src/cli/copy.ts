import { mkdir } from "node:fs/promises";
import { RivuletError } from "../base/errors.ts";
import { VERSION } from "../base/version.ts";
import { badOption } from "../platform/option-rules.ts";
import { type Command, describeOptions, onlyOne } from "./command.ts";
import { removeAbandonedDrafts } from "./drafts.ts";
import { FileChanges } from "./file-changes.ts";
import { printLines } from "./output.ts";
import { unwritable } from "./output-file.ts";
import { ANY_SCRIPT, readScripts, writeScripts } from "./prepare/scripts.ts";

export const copyCommand: Command<Record<never, string>> = {
  summary: "copy Rivulet's scripts to your site: rivulet copy DIR",
  options: {},
  usage: `Usage: rivulet copy DIR

Copies all rivulet*.js files into DIR, the folder that your web server serves, and creates it if necessary. A page names
only one or two of them, and those load the others on demand. Run it again after each upgrade of Rivulet.

${describeOptions({})}
`,
  async run({ positionals, terminal }) {
    const folder = onlyOne(positionals, "folder");
    if (!folder) throw badOption("Missing folder: rivulet copy DIR, such as rivulet copy public.");
    const scripts = await readScripts(ANY_SCRIPT);
    await createFolder(folder);
    await removeAbandonedDrafts(folder);
    const written = await FileChanges.apply((changes) => writeScripts(changes, folder, scripts));
    const all = `${scripts.size} scripts of Rivulet ${VERSION}`;
    const copied = `Copied ${written < scripts.size ? `${written} of the ` : ""}${all} to ${folder}`;
    printLines(terminal.stdout, [written > 0 ? copied : `${folder} is up to date: it has the ${all}`]);
  },
};

async function createFolder(folder: string): Promise<void> {
  try {
    await mkdir(folder, { recursive: true });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "EEXIST") throw unwritable(folder, cause);
    throw new RivuletError("bad-option", `"${folder}" is a file. Pass a folder.`, { cause });
  }
}
