import { tokenVerifier } from "./admission/tokens.ts";
import type { SignalingServer } from "./api.ts";
import type { ConnectBackplane } from "./cluster/backplane.ts";
import { type SignalingOptions, signalingOptions } from "./config/assemble.ts";
import { createCore } from "./core.ts";
import { SignalingListener } from "./http/listener.ts";
import { OperatorToken } from "./http/operator-token.ts";
import { Routes } from "./http/routes.ts";
import { WebSockets } from "./http/websocket-server.ts";
import { summaryOf } from "./monitoring/stats.ts";
import { reportTemporaryKey } from "./monitoring/temporary-key.ts";
import { nodeRuntime, type Runtime } from "./ports.ts";
import { reportMissingStun, reportWithheldTurn } from "./rivulet/ice-servers.ts";
import { runPolicies } from "./rivulet/policy-runner.ts";
import { SERVICES } from "./services/index.ts";

/**
 * Starts a signaling server; resolves when it listens. `connect` links it to other processes that share its swarms, in
 * place of the option `redisUrl`.
 * @throws RivuletError `bad-option`, or `connection-failed` when a port cannot be listened on.
 */
export async function startSignalingServer(
  given: Partial<SignalingOptions> = {},
  replaced: Partial<Runtime> = {},
  connect?: ConnectBackplane,
): Promise<SignalingServer> {
  const options = signalingOptions(given);
  const runtime = { ...nodeRuntime(options.logLevel), ...replaced };
  const tokens = await tokenVerifier(options, {
    epochNow: runtime.epochNow,
    onKeysUnreachable: (error) =>
      runtime.logger.warn({ error }, "The JWKS for verifying tokens is unavailable."),
  });
  const core = createCore(options, runtime, connect ?? (await redisOf(options)));
  const { services, runner } = core;
  const context = { ...core, tokens, operatorToken: new OperatorToken(options.metricsToken, runtime.now) };
  for (const create of SERVICES) services.add(await create(context));

  const startedAt = runtime.now();
  const stats = () => summaryOf(core.stats(), runtime.now() - startedAt);
  const routes = new Routes({ ...context, summary: stats });
  const webSockets = new WebSockets({ ...context, afterTurn: () => runner?.turn() });
  const listener = new SignalingListener({ ...core, routes, webSockets });
  const stopPolicies = runPolicies(core.rivulet.enforcer, (outgoing) => webSockets.deliver(outgoing));
  const start = async () => {
    for (const service of services.all) await service.start?.();
    runner?.start();
    return listener.listen();
  };
  const stop = async () => {
    stopPolicies();
    await Promise.all(services.all.map((service) => service.stop?.()));
    await runner?.stop();
  };
  const port = await start().catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  reportMissingStun(options, runtime.logger);
  reportWithheldTurn(options, runtime.logger);
  reportTemporaryKey(options, runner !== undefined, runtime.logger);
  const host = options.host.includes(":") ? `[${options.host}]` : options.host;
  return {
    ...services.api(),
    url: `${options.tlsCert === undefined ? "ws" : "wss"}://${host}:${port}`,
    port,
    close: () => listener.close().then(stop),
    drain: () => listener.drain().then(stop),
    reloadCertificate: () => listener.reloadCertificate(),
    stats,
  };
}

/** Loading the Redis client takes half of the server's start. */
async function redisOf(options: SignalingOptions): Promise<ConnectBackplane | undefined> {
  const { redisUrl: url, redisSentinelUrl: sentinelUrl, redisPrefix: prefix } = options;
  if (url === undefined) return undefined;
  const { RedisBackplane } = await import("./cluster/redis.ts");
  return (events) => new RedisBackplane({ url, sentinelUrl, prefix }, events);
}
