import type { TestContext } from "node:test";
import { madeOnce } from "#test/support/made-once.ts";
import { INSTALL, projectWith, release, typeIn } from "#test/support/project.ts";

const TOOLS = [
  ...["vite@8", "webpack@5", "webpack-cli@7", "rollup@4", "@rollup/plugin-node-resolve", "esbuild"],
  ...["react@19", "react-dom@19", "react-router@7", "vue@3", "vue-router@4", "@vitejs/plugin-vue@6"],
  "hls.js@1",
];

/** A user's project with both tarballs and the usual tools, which are installed once for a run. */
export async function projectWithTools(
  context: TestContext,
  files: Parameters<typeof projectWith>[2],
): Promise<string> {
  const installed = await madeOnce("tools", async (folder) => {
    const { sdk, signaling } = await release();
    await typeIn(folder, `echo {} > package.json\n${INSTALL} ${sdk} ${signaling} ${TOOLS.join(" ")}`);
  });
  const folder = await projectWith(context, [], files);
  // Hard links, because bundlers treat a package behind a symbolic link as the project's own code.
  await typeIn(folder, `cp -al ${installed}/node_modules .`);
  return folder;
}
