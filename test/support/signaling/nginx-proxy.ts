import { spawnSync } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { program } from "../../../scripts/setup/programs.ts";
import { makeCertificate } from "../certificate.ts";
import { type ProxyCommand, ProxyProcess } from "./proxy-process.ts";
import { replaced } from "./replaced.ts";

const EXAMPLE = new URL("../../../packages/signaling/deploy/nginx.conf", import.meta.url);

/**
 * Runs nginx with the example configuration, in which only names of this machine are changed. With a `balancer`, the
 * proxy trusts that address to name its clients.
 */
export function startNginx(
  upstreamPorts: readonly number[],
  balancer?: string,
  edit = (example: string) => example,
): Promise<ProxyProcess> {
  const configure = async (folder: string, port: number) => {
    const { certPath, keyPath } = makeCertificate(folder);
    const servers = (flags: string) =>
      upstreamPorts.map((one) => `server 127.0.0.1:${one}${flags};`).join(" ");
    const example = replaced(edit(await readFile(EXAMPLE, "utf8")), [
      ["listen 443 ssl;", `listen 127.0.0.1:${port} ssl;`],
      ["listen [::]:443 ssl;", ""],
      ["server 127.0.0.1:8787;", servers("")],
      ["server 127.0.0.1:8787 max_fails=0;", servers(" max_fails=0")],
      ...(balancer === undefined
        ? []
        : ([
            ["#set_real_ip_from  10.0.0.0/8;", `set_real_ip_from ${balancer};`],
            ["#real_ip_header ", "real_ip_header "],
            ["#real_ip_recursive ", "real_ip_recursive "],
          ] as const)),
      ["/etc/letsencrypt/live/signal.example/fullchain.pem", certPath],
      ["/etc/letsencrypt/live/signal.example/privkey.pem", keyPath],
      ["/var/log/nginx/rivulet-access.log", join(folder, "access.log")],
      ["/var/log/nginx/rivulet-error.log", join(folder, "error.log")],
    ]);
    return nginxCommand(folder, example);
  };
  return ProxyProcess.start({ protocol: "https", configure });
}

/** The command that runs nginx in this folder with this site, once `nginx -t` has found nothing to warn of. */
export async function nginxCommand(folder: string, site: string): Promise<ProxyCommand> {
  await writeFile(join(folder, "rivulet.conf"), site);
  const main = join(folder, "nginx.conf");
  await writeFile(main, mainConfiguration(folder));
  const [path, args] = [program("nginx"), ["-p", folder, "-c", main, "-e", "stderr"]];
  const { status, stderr } = spawnSync(path, [...args, "-t", "-q"], { encoding: "utf8" });
  if (status !== 0 || stderr !== "") throw new Error(`nginx -t: ${stderr}`);
  return { path, args };
}

/** The example is only a part of the http block. */
function mainConfiguration(folder: string): string {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
  return [
    "daemon off;",
    "worker_processes 1;",
    `pid ${join(folder, "nginx.pid")};`,
    "events { worker_connections 256; }",
    "http {",
    // The default is in /var/log/nginx, which exists only where nginx is installed system-wide.
    `  access_log ${join(folder, "main-access.log")};`,
    ...temporary.map((name) => `  ${name}_temp_path ${join(folder, name)};`),
    `  include ${join(folder, "rivulet.conf")};`,
    "}",
  ].join("\n");
}

/** Everything that nginx has written into its logs. */
export async function nginxLogs({ folder }: ProxyProcess): Promise<string> {
  const texts = ["access.log", "error.log"].map((name) => readFile(join(folder, name), "utf8"));
  return (await Promise.all(texts)).join("");
}
