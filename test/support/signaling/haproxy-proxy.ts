import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { program } from "../../../scripts/setup/programs.ts";
import { ProxyProcess } from "./proxy-process.ts";
import { replaced } from "./replaced.ts";

const EXAMPLE = new URL("../../../packages/signaling/deploy/haproxy.cfg", import.meta.url);

/**
 * Runs HAProxy with the example configuration, in which only names of this machine are changed; without TLS. With a
 * `balancer`, the proxy trusts that address to name its clients.
 */
export function startHaproxy(
  upstreamPorts: readonly number[],
  balancer?: string,
  edit = (example: string) => example,
): Promise<ProxyProcess> {
  const configure = async (folder: string, port: number) => {
    const path = join(folder, "haproxy.cfg");
    const server = "server signal-1 127.0.0.1:8787 check inter 1s fall 1";
    const servers = upstreamPorts.map((upstream, n) =>
      server.replace("signal-1", `signal-${n + 1}`).replace("8787", String(upstream)),
    );
    const example = replaced(edit(await readFile(EXAMPLE, "utf8")), [
      ["bind :443 ssl crt /etc/haproxy/signal.example.pem", `bind 127.0.0.1:${port}`],
      [server, servers.join("\n  ")],
      ...(balancer === undefined
        ? []
        : ([
            ["#http-request set-src", "http-request set-src"],
            ["src 10.0.0.0/8", `src ${balancer}`],
          ] as const)),
    ]);
    await writeFile(path, `global\n  maxconn 200\n${example}`);
    return { path: program("haproxy"), args: ["-db", "-f", path] };
  };
  return ProxyProcess.start({ protocol: "http", configure });
}
