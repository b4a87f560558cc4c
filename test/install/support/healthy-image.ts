import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import type { TestContext } from "node:test";
import { plant } from "#test/support/cli/run-cli.ts";
import { typeIn } from "#test/support/project.ts";
import { composeServices, mountsOf } from "#test/support/signaling/compose.ts";
import { followDockerfile, type Image } from "#test/support/signaling/image.ts";
import { ProxyProcess } from "#test/support/signaling/proxy-process.ts";

/** Makes the image that the compose file in this folder names, starts it and runs its health check. */
export async function healthyImage(context: TestContext, deploy: string): Promise<Image> {
  const services = await composeServices(context, deploy, `VIDEO_DIR=${plant(context)}`);
  for (const { source } of Object.values(services).flatMap(mountsOf))
    assert.ok(!source.startsWith("/") || existsSync(source), source);
  const image = await followDockerfile(context, services["signal-1"]?.build ?? assert.fail("no build"));
  const [path = "", ...args] = image.entrypoint;
  const server = await ProxyProcess.start({
    protocol: "http",
    configure: async (_, port) => ({
      path,
      args: [...args, "--host=127.0.0.1", `--port=${port}`],
      env: image.env,
    }),
  });
  context.after(() => server.stop());
  await typeIn(
    image.folder,
    `RIVULET_SIGNAL_PORT=${new URL(server.url).port} ${image.healthcheck.join(" ")}`,
  );
  return image;
}
