import { VERSION } from "#sdk/base/version.ts";
import { read } from "#test/docs/pages.ts";
import { typeIn } from "#test/support/project.ts";

/** Uses the modules, a script and the server. `rivulet send` and `get` need the native WebRTC. */
const programFor = (sdk: string, signaling: string) => `
  import { execFile, spawn } from "node:child_process";
  import { once } from "node:events";
  import { readFileSync } from "node:fs";
  import { createRequire } from "node:module";
  import { promisify } from "node:util";
  import { Rivulet } from "${sdk}";
  import { startSignalingServer } from "${signaling}";
  readFileSync(createRequire(import.meta.url).resolve("${sdk}/rivulet.js"));
  const server = await startSignalingServer({ port: 0, logLevel: "warn" });
  const sender = spawn("rivulet", ["send", "note.txt", "--once", "--json", "--signal", server.url]);
  const { link } = JSON.parse(String(await once(sender.stdout, "data")).split("\\n")[0]);
  await promisify(execFile)("rivulet", ["get", link, "--signal", server.url], { cwd: "inbox" });
  await server.close();
  console.log(Rivulet.version, readFileSync("inbox/note.txt", "utf8"));`;

/** A project whose script `use` prints `USED`. */
export const filesFor = (sdk = "@rivulet/sdk", signaling = "@rivulet/signaling") => ({
  "package.json": JSON.stringify({
    type: "module",
    scripts: { use: "rivulet-signal --version && node use.js" },
  }),
  "use.js": programFor(sdk, signaling),
  "note.txt": "arrived",
  "inbox/.keep": "",
});
export const USED = new RegExp(`^${VERSION}\n${VERSION} arrived$`, "m");

/** Every entry point of the SDK must have the name that the guides import. */
export async function assertEntriesResolve(folder: string): Promise<void> {
  const entries = Object.keys(JSON.parse(read("packages/sdk/package.json")).exports);
  const names = JSON.stringify(entries.map((entry) => entry.replace(".", "@rivulet/sdk")));
  await typeIn(folder, `node --input-type=commonjs -e 'for (const name of ${names}) require.resolve(name)'`);
}
