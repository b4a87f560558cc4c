import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { program } from "../../../scripts/setup/programs.ts";
import { ProxyProcess } from "./proxy-process.ts";
import { replaced } from "./replaced.ts";

const EXAMPLE = new URL("../../../packages/signaling/deploy/Caddyfile", import.meta.url);

/**
 * Runs Caddy with the example configuration, in which only names of this machine are changed; without TLS. With a
 * `balancer`, the proxy trusts that address to name its clients.
 */
export function startCaddy(
  upstreamPorts: readonly number[],
  balancer?: string,
  edit = (example: string) => example,
): Promise<ProxyProcess> {
  const configure = async (folder: string, port: number) => {
    const path = join(folder, "Caddyfile");
    const servers = upstreamPorts.map((upstream) => `127.0.0.1:${upstream}`).join(" ");
    const example = replaced(edit(await readFile(EXAMPLE, "utf8")), [
      ["signal-1:8787 signal-2:8787", servers],
      ["signal.example {", `http://127.0.0.1:${port} {`],
      ...(balancer === undefined
        ? []
        : [["#trusted_proxies 192.0.2.0/24", `trusted_proxies ${balancer}`] as const]),
    ]);
    // Its admin API would take a port that is the same for all.
    await writeFile(path, example.replace("{", "{\n\tadmin off"));
    return {
      path: program("caddy"),
      args: ["run", "--adapter", "caddyfile", "--config", path],
      env: { HOME: folder, XDG_DATA_HOME: folder, XDG_CONFIG_HOME: folder },
    };
  };
  return ProxyProcess.start({ protocol: "http", configure });
}
