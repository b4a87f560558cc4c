import type { TestContext } from "node:test";
import { program } from "../../../scripts/setup/programs.ts";
import { projectWith, typeIn } from "../project.ts";
import type { Build } from "./image.ts";

export interface Service {
  readonly build?: Build;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly network_mode?: string;
  readonly depends_on?: Readonly<Record<string, { condition: string }>>;
  /** Compose 1 writes `source:target:mode`. */
  readonly volumes?: readonly (string | { source: string; target: string })[];
}

/** The services of a folder's compose.yaml, as Compose checks and resolves them with these `NAME=value`. */
export async function composeServices(
  context: TestContext,
  folder: string,
  variables = "",
): Promise<Record<string, Service>> {
  const compose = `env -i PATH="$PATH" ${variables} "${program("docker-compose")}"`;
  const tools = await projectWith(context, ["yaml@2"]);
  // Debian 12 has Compose 1, which knows no `name` of a project and prints no JSON.
  const isFirst = (await typeIn(folder, `${compose} version --short`)).startsWith("1.");
  const reading = isFirst ? `grep -v ^name: compose.yaml | ${compose} -f -` : compose;
  await typeIn(folder, `${reading} config > "${tools}/resolved.yaml"`);
  const json = await typeIn(tools, "node_modules/.bin/yaml --json --single < resolved.yaml");
  return JSON.parse(json.replaceAll("$$", "$")).services;
}

export function mountsOf({ volumes = [] }: Service): { source: string; target: string }[] {
  return volumes.map((volume) => {
    if (typeof volume !== "string") return volume;
    const [source = "", target = ""] = volume.split(":");
    return { source, target };
  });
}
