import assert from "node:assert/strict";
import { mkdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { SIGNAL_VERSION } from "#sdk/protocol/signaling/limits.ts";
import { blocksOf } from "#test/docs/pages.ts";
import { plant } from "#test/support/cli/run-cli.ts";
import { freePort } from "#test/support/free-port.ts";
import { typeIn } from "#test/support/project.ts";
import { identity } from "#test/support/signaling/identities.ts";
import { reportOf } from "#test/support/signaling/reports.ts";
import { TestClient } from "#test/support/signaling/test-client.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { program } from "../../../scripts/setup/programs.ts";
import { keepRunning } from "./running.ts";

const SITE = "https://www.example";

/**
 * Follows docs/server.md from a folder in which Rivulet is installed, below a temporary root. In place of `systemctl`, it runs
 * the unit's command with the unit's environment.
 */
export async function followServerGuide(context: TestContext, installed: string): Promise<void> {
  const top = plant(context);
  for (const path of ["usr/local/bin", "etc/systemd/system", "etc/caddy", "srv/video"])
    mkdirSync(join(top, path), { recursive: true });
  const [port, proxy, stun] = [await freePort(), await freePort(), await freePort()];
  const local = (text: string): string =>
    text
      .replace(/(?<=[ =-])\/(opt|usr\/local|etc|srv)\//g, `${top}$&`)
      .replace(/^systemctl .*/gm, "")
      .replace("8787", `${port}`)
      .replace("signal.example {", `:${proxy} {`);
  const steps = (heading: string): string[] => blocksOf("docs/server.md", heading).map(local);
  for (const heading of ["Install", "systemd", "HTTPS"]) await typeIn(installed, steps(heading)[0] ?? "");
  const permissions = (name: string): number => statSync(join(top, "etc/rivulet", name)).mode & 0o777;
  assert.deepEqual(["signal.env", "policy.json"].map(permissions), [0o600, 0o644]);

  const path = join(top, "etc/systemd/system/rivulet-signal.service");
  await typeIn(top, `sed -i 's,^ExecStart=,&${top}/usr/local/bin/,' ${path}`);
  assert.doesNotMatch(await typeIn(top, `${program("systemd-analyze")} verify ${path}`), /rivulet-signal/);
  const unit = readFileSync(path, "utf8");
  const setting = (name: string): string => unit.match(new RegExp(`(?<=^${name}=).*`, "gm"))?.join(" ") ?? "";
  const file = local(setting("EnvironmentFile")).replace(/^-/, "");
  const variables = `${setting("Environment").replace("3478", `${stun}`)} $(cat ${file}) RIVULET_SIGNAL_PORT=${port}`;
  await keepRunning(context, top, `env ${variables} HOME=$PWD ${setting("ExecStart")}`, /ws:\/\//);
  await typeIn(top, "sed -i '1i {\\nadmin off\\n}' etc/caddy/Caddyfile");
  const caddy = `HOME=$PWD ${program("caddy")} run --config etc/caddy/Caddyfile`;
  await keepRunning(context, top, caddy, /serving initial configuration/);

  const page = await TestClient.connect(`ws://127.0.0.1:${proxy}`, { origin: SITE });
  page.send({ type: "hello", version: SIGNAL_VERSION, ...identity(1) });
  await page.next("welcome");
  page.send(reportOf({}));
  const [printToken = "", killSwitch = ""] = steps("Status page and kill switch");
  const url = `http://127.0.0.1:${proxy}/status.json`;
  assert.equal((await fetch(url)).status, 401);
  const headers = { authorization: `Bearer ${(await typeIn(top, printToken)).trim()}` };
  const mode = async (): Promise<unknown> =>
    (await (await fetch(url, { headers })).json()).sites[0]?.policy.mode;
  await waitFor(mode, { until: (seen) => seen === "on" });
  await typeIn(top, killSwitch);
  await waitFor(mode, { until: (seen) => seen === "off" });
}
