import { cpSync, existsSync, mkdirSync, readFileSync, statSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import type { TestContext } from "node:test";
import { plant } from "../cli/run-cli.ts";
import { typeIn } from "../project.ts";

export interface Build {
  readonly context: string;
  readonly dockerfile: string;
}

export interface Image {
  /** Stands for its `/`. */
  readonly folder: string;
  readonly env: Record<string, string>;
  entrypoint: string[];
  healthcheck: string[];
}

/** Follows a Dockerfile without a container engine: a stage is a folder, and its base image is this machine. */
export async function followDockerfile(test: TestContext, { context, dockerfile }: Build): Promise<Image> {
  const path = resolve(context, dockerfile);
  const isSent = sentToBuilder(context, `${path}.dockerignore`);
  const stages = plant(test);
  const image: Image = { folder: join(stages, "image"), env: {}, entrypoint: [], healthcheck: [] };
  let [stage, workdir] = [stages, stages];
  for (const line of linesOf(path)) {
    const [instruction, first = "", second = "", third = "image"] = line.split(" ");
    const command = () => JSON.parse(line.slice(line.indexOf("[")).replaceAll('"/', `"${stage}/`));
    if (instruction === "FROM") stage = join(stages, third);
    else if (instruction === "WORKDIR") {
      workdir = join(stage, first);
      mkdirSync(workdir, { recursive: true });
    } else if (line.startsWith("COPY --from="))
      cpSync(join(stages, first.replace("--from=", ""), second), join(workdir, third), { recursive: true });
    else if (instruction === "COPY") {
      cpSync(join(context, first), join(workdir, second), { recursive: true, filter: isSent });
      await lendBuildTools(join(context, first), join(workdir, second));
    } else if (instruction === "RUN") await typeIn(workdir, line.replace("RUN ", ""));
    else if (instruction === "ENV") Object.assign(image.env, Object.fromEntries([first.split("=")]));
    else if (instruction === "ENTRYPOINT") image.entrypoint = command();
    else if (instruction === "HEALTHCHECK") image.healthcheck = command();
  }
  return image;
}

/**
 * Spares a clone's copy the install of its development dependencies, which install/git-install.test.ts runs. Hard links,
 * because TypeScript writes no declarations for a package outside the project.
 */
async function lendBuildTools(clone: string, copy: string): Promise<void> {
  if (!existsSync(join(copy, "package-lock.json")) || statSync(clone).dev !== statSync(copy).dev) return;
  const modules = join(copy, "node_modules");
  await typeIn(join(clone, "node_modules"), `mkdir ${modules}\ncp -al * .bin .package-lock.json ${modules}`);
}

/** The last pattern that matches a path, or a folder above it, decides. */
function sentToBuilder(context: string, ignoreFile: string): (path: string) => boolean {
  const patterns = linesOf(ignoreFile).reverse();
  const expression = (pattern: string) =>
    pattern.replace("!", "").replace(/\*\*\/|\*/g, (stars) => (stars === "*" ? "[^/]*" : "(.*/)?"));
  return (path) => {
    const name = relative(context, path);
    if (name === "" || patterns.some((pattern) => pattern.startsWith(`!${name}/`))) return true;
    const last = patterns.find((pattern) => new RegExp(`^${expression(pattern)}(/|$)`).test(name));
    return last?.startsWith("!") ?? true;
  };
}

function linesOf(path: string): string[] {
  const lines = readFileSync(path, "utf8").replaceAll("\\\n", "").split("\n");
  return lines.filter((line) => line !== "" && !line.startsWith("#"));
}
