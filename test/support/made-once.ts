import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { waitFor } from "./wait-for.ts";

/** `npm test` gives all processes of a stage the same value. */
const RUN = process.env.RIVULET_TEST_STAGE ?? process.pid;

/** A folder that `fill` has filled. The first process that asks for it makes it, and the others wait for that. */
export async function madeOnce(name: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
  const folder = join(tmpdir(), `rivulet-${name}-${RUN}`);
  const outcome = `${folder}.outcome`;
  if (claim(folder)) {
    const error = await fill(folder).then(() => "", String);
    writeFileSync(`${outcome}.draft`, error);
    renameSync(`${outcome}.draft`, outcome);
  }
  await waitFor(() => existsSync(outcome), { seconds: 1800, otherwise: `${folder} is not made` });
  const error = readFileSync(outcome, "utf8");
  if (error) throw new Error(error);
  return folder;
}

function claim(folder: string): boolean {
  try {
    mkdirSync(folder);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}
