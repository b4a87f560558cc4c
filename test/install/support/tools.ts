import type { TestContext } from "node:test";
import { madeOnce } from "#test/support/made-once.ts";
import { INSTALL, projectWith, release, typeIn } from "#test/support/project.ts";

type Files = Parameters<typeof projectWith>[2];

const TOOLS = [
  ...["vite@8", "webpack@5", "webpack-cli@7", "rollup@4", "@rollup/plugin-node-resolve", "esbuild"],
  ...["react@19", "react-dom@19", "react-router@7", "vue@3", "vue-router@4", "@vitejs/plugin-vue@6"],
  "hls.js@1",
];

/** A user's project with both tarballs and the usual tools, which are installed once for a run. */
export async function projectWithTools(context: TestContext, files: Files): Promise<string> {
  const { sdk, signaling } = await release();
  return projectSharing(context, "tools", [sdk, signaling, ...TOOLS], files);
}

/** A user's project with these packages, which are installed once for all projects that give this name. */
export async function projectSharing(
  context: TestContext,
  name: string,
  packages: readonly string[],
  files: Files,
): Promise<string> {
  const installed = await madeOnce(name, (folder) =>
    typeIn(folder, `echo {} > package.json\n${INSTALL} ${packages.join(" ")}`),
  );
  const folder = await projectWith(context, [], files);
  // Hard links, because bundlers treat a package behind a symbolic link as the project's own code.
  await typeIn(folder, `cp -al ${installed}/node_modules .`);
  return folder;
}
