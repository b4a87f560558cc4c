import { join } from "node:path";
import type { TestContext } from "node:test";
import { plant, startCli } from "./cli/run-cli.ts";
import type { Stage } from "./pages/stage.ts";

/**
 * Runs the built `rivulet seed --json --listen 0` with a stage's files, and no signaling server, until the test ends.
 * `args` are added, and may name another port. With `without`, it lacks those files.
 */
export async function startSuperPeer(
  context: TestContext,
  { origin, hashes }: Pick<Stage, "origin" | "hashes">,
  {
    args = [],
    without = [],
    env = {},
  }: {
    readonly args?: readonly string[];
    readonly without?: readonly string[];
    readonly env?: Readonly<Record<string, string>>;
  } = {},
) {
  const names = [...hashes.keys()].filter((name) => !without.includes(name));
  const files = names.map((name) => [name, origin.files.get(`/assets/${name}`)]);
  const folder = plant(context, Object.fromEntries(files));
  const state = plant(context, { "rivulet.json": origin.files.get("/rivulet.json") as Uint8Array });
  const program = startCli(
    context,
    ["seed", folder, "--manifest", join(state, "rivulet.json"), "--json", "--listen", "0", ...args],
    { XDG_STATE_HOME: state, RIVULET_SIGNAL: "", ...env },
  );
  const [line] = await program.said(/^\{"type":"listening".*\n/m);
  const { address, port } = JSON.parse(line) as { address: string; port: number };
  return { ...program, address, port };
}

/** A page whose script tag names super peers, and no signaling server. */
export function serverlessPage(addresses: readonly string[], attributes = ""): Uint8Array {
  return new TextEncoder().encode(`<!doctype html><meta charset="utf-8"><title>e2e</title>
<script src="/sdk/rivulet.js" data-super-peers="${addresses.join(" ")}" data-manifest="/rivulet.json" ${attributes}></script>`);
}
