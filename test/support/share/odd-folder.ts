import { mkdirSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { ODD_FILES, ODD_FOLDERS } from "../../contracts/share-names.ts";
import { plant } from "../cli/run-cli.ts";

/** Only Linux can hold all the names. */
export const ON_LINUX = { skip: process.platform !== "linux" };

/** Writes the table of odd names to disk, and returns the path of its folder. */
export function plantOddFolder(context: TestContext): string {
  const root = plant(context, Object.fromEntries(ODD_FILES.map(({ onDisk }) => [onDisk, onDisk])));
  for (const path of ODD_FOLDERS) mkdirSync(join(root, path), { recursive: true });
  return join(root, "docs");
}
